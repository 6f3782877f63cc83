#include "server/cli/target/profiles.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "server/config/files/properties_writer.h"
#include "wire/base/owned_fd.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

namespace fs = std::filesystem;

constexpr const char* kProfileExtension = ".properties";
constexpr const char* kDefaultFile = "default";
constexpr std::size_t kProfileNameBytesMax = 100;

bool is_profile_name(const std::string& name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && name.size() <= kProfileNameBytesMax && name[0] != '.' &&
         std::ranges::all_of(name, is_allowed);
}

}  // namespace

Profiles::Profiles() {
  if (const fs::path base = environment_variable("XDG_CONFIG_HOME"); base.is_absolute())
    directory_ = base / "muir/profiles";
  else if (const fs::path home = environment_variable("HOME"); !home.empty())
    directory_ = home / ".config/muir/profiles";
}

std::string Profiles::named_by_environment() { return environment_variable("MUIR_PROFILE"); }

std::vector<std::string> Profiles::names() const {
  std::vector<std::string> found;
  std::error_code error;
  for (fs::directory_iterator entry(directory_, error), end; !error && entry != end; entry.increment(error))
    if (entry->path().extension() == kProfileExtension && is_profile_name(entry->path().stem()))
      found.push_back(entry->path().stem());
  std::ranges::sort(found);
  return found;
}

ClientResult<std::string> Profiles::file_of(const std::string& name) const {
  const std::vector<std::string> known = names();
  if (std::ranges::binary_search(known, name)) return (directory_ / (name + kProfileExtension)).string();
  return client_error(
      fmt::format("There is no profile `{}` in {}. {}", name, directory_.string(),
                  known.empty() ? "Create it with `muir profile create`." : "The profiles are: " + join(known, ", ")));
}

ClientResult<> Profiles::write(const std::string& name, const ConfigMap& keys) const {
  if (name == kNone) return client_error("The name `none` is reserved: it selects no profile.");
  if (is_profile_name(name)) return write_file(name + kProfileExtension, write_properties(keys));
  return client_error(
      fmt::format("The name of a profile has up to {} letters, digits, '-', '_' and '.', and does not "
                  "begin with a dot.",
                  kProfileNameBytesMax));
}

ClientResult<> Profiles::remove(const std::string& name) const {
  const auto file = file_of(name);
  if (!file) return file.error();
  std::error_code error;
  fs::remove(*file, error);
  if (error) return client_error(fmt::format("Failed to delete {}: {}", *file, error.message()));
  const auto chosen = default_name();
  return chosen && *chosen == name ? set_default(kNone) : ClientResult<>();
}

ClientResult<std::string> Profiles::default_name() const {
  std::error_code ignored;
  if (directory_.empty() || !fs::exists(directory_ / kDefaultFile, ignored)) return std::string();
  const FileText text = read_named_file(directory_ / kDefaultFile);
  if (!text) return client_error(text.error().message);
  return std::string(trim(*text));
}

ClientResult<> Profiles::set_default(const std::string& name) const {
  if (const auto file = file_of(name); !file && name != kNone) return file.error();
  return write_file(kDefaultFile, name + "\n");
}

ClientResult<> Profiles::write_file(const std::string& name, const std::string& text) const {
  if (directory_.empty()) return client_error("Profiles need a directory: set HOME or XDG_CONFIG_HOME.");
  const fs::path path = directory_ / name, draft = directory_ / fmt::format(".{}.{}", name, ::getpid());
  std::error_code error;
  fs::create_directories(directory_, error);
  if (error) return client_error(fmt::format("Failed to create {}: {}", directory_.string(), error.message()));
  fs::remove(draft, error);
  const OwnedFd file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (file.get() >= 0 && ::write(file.get(), text.data(), text.size()) == std::ssize(text) &&
      ::fsync(file.get()) == 0 && ::rename(draft.c_str(), path.c_str()) == 0)
    return {};
  ClientError failure = client_system_error("Failed to write " + path.string());
  fs::remove(draft, error);
  return failure;
}

}  // namespace muir::server
