#include "server/config/container/container_files.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "server/config/container/file_owner.h"

namespace muir::server {
namespace {

// A file behind a directory without access or a broken link was meant to exist, and must not be skipped silently.
bool is_meant_to_exist(const std::string& file) {
  std::error_code error;
  if (std::filesystem::exists(file, error) || error == std::errc::permission_denied) return true;
  std::filesystem::path path = file;
  for (; path.has_relative_path() && !std::filesystem::exists(path, error); path = path.parent_path())
    if (std::filesystem::is_symlink(path, error)) return true;
  return false;
}

}  // namespace

ContainerFiles process_files() {
  return {is_meant_to_exist, [](const std::string& path) -> FileText {
            auto text = read_named_file(path);
            if (text) return text;
            return FileError{text.error().message + advice_to_read(path)};
          }};
}

ConfigResult<std::string> read_secret(const ContainerFiles& files, const std::string& variable,
                                      const std::string& path) {
  const auto text = files.read(path);
  if (!text) return invalid_config(fmt::format("{}: {}", variable, text.error().message));
  return text->substr(0, text->find_last_not_of("\r\n") + 1);
}

ConfigResult<> read_file_variables(Environment& environment, const ContainerFiles& files,
                                   const std::function<bool(const std::string& name)>& can_come_from_file) {
  constexpr std::string_view kSuffix = "_FILE";
  const Environment given = environment;
  for (const auto& [variable, path] : given) {
    if (!variable.ends_with(kSuffix) || path.empty()) continue;
    const std::string name = variable.substr(0, variable.size() - kSuffix.size());
    if (!can_come_from_file(name)) continue;
    auto secret = read_secret(files, variable, path);
    if (!secret) return secret.error();
    environment.erase(variable);
    environment[name] = std::move(*secret);
  }
  return {};
}

}  // namespace muir::server
