#include "server/config/container/file_owner.h"

#include <cerrno>
#include <filesystem>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/config/container/image_places.h"

namespace muir::server {
namespace {

// Checks `path`, or its nearest visible parent.  `mode` is that of access(2).
std::string advice_about(std::filesystem::path path, int mode) {
  struct ::stat status{};
  while (::stat(path.c_str(), &status) != 0) {
    if (!path.has_relative_path()) return {};
    path = path.parent_path();
  }
  if (::access(path.c_str(), S_ISDIR(status.st_mode) ? mode | X_OK : mode) == 0 || errno != EACCES) return {};
  if (status.st_uid == ::geteuid())
    return fmt::format(". The mode of {} denies access to its owner: change it with `chmod u+rwX`", path.string());
  const std::string owners =
      fmt::format(". {} belongs to user {}, and Muir runs as user {}", path.string(), status.st_uid, ::geteuid());
  if (!is_in_image(process_files()))
    return fmt::format("{}: run Muir as the owner, or run `chown -R {}` on its files", owners, ::geteuid());
  return fmt::format(
      "{}: run the container as the owner (`user: \"{}\"` in Compose, runAsUser in Kubernetes), or run `chown -R {}` "
      "on the mounted files",
      owners, status.st_uid, ::geteuid());
}

}  // namespace

std::string advice_to_read(const std::string& path) { return advice_about(path, R_OK); }

std::string advice_to_write(const std::vector<std::string>& directories) {
  for (const std::string& directory : directories) {
    std::string advice = advice_about(directory, R_OK | W_OK);
    std::error_code error;
    std::filesystem::recursive_directory_iterator entry(
        directory, std::filesystem::directory_options::skip_permission_denied, error);
    for (; advice.empty() && !error && entry != end(entry); entry.increment(error))
      if (entry->path().filename() != "lost+found") advice = advice_about(entry->path(), R_OK | W_OK);
    if (!advice.empty()) return advice;
  }
  return {};
}

}  // namespace muir::server
