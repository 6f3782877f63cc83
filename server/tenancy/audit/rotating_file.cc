#include "server/tenancy/audit/rotating_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace muir::server {
namespace {

constexpr mode_t kFileMode = 0640;

std::int64_t size_of(const std::filesystem::path& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 ? status.st_size : 0;
}

// After a failure it removes what it has written, so that the next line does not continue half a line.
Result<> append(const std::filesystem::path& path, std::int64_t size_before, std::string_view lines) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, kFileMode);
  if (fd < 0) return last_system_error();
  Result<> outcome = ok();
  while (outcome && !lines.empty()) {
    const ssize_t count = ::write(fd, lines.data(), lines.size());
    if (count >= 0) lines.remove_prefix(static_cast<std::size_t>(count));
    if (count < 0 && errno != EINTR) outcome = last_system_error();
  }
  if (!outcome) static_cast<void>(!::ftruncate(fd, size_before));
  ::close(fd);
  return outcome;
}

Result<> rotate(const std::filesystem::path& path, std::int32_t files_max) {
  const auto name = [&path](std::int32_t age) { return path.string() + (age == 0 ? "" : "." + std::to_string(age)); };
  if (::unlink(name(files_max - 1).c_str()) != 0 && errno != ENOENT) return last_system_error();
  for (std::int32_t age = files_max - 1; age > 0; --age)
    if (std::rename(name(age - 1).c_str(), name(age).c_str()) != 0 && errno != ENOENT) return last_system_error();
  return ok();
}

}  // namespace

Result<> append_rotating(const std::filesystem::path& path, std::string_view lines, const RotationLimits& limits) {
  while (!lines.empty()) {
    const std::int64_t size = size_of(path);
    const auto room = static_cast<std::size_t>(std::max<std::int64_t>(0, limits.file_bytes_max - size));
    std::size_t last = lines.substr(0, room).rfind('\n');
    if (last == std::string_view::npos && size == 0) last = std::min(lines.find('\n'), lines.size() - 1);
    const bool fits = last != std::string_view::npos;
    const auto done = fits ? append(path, size, lines.substr(0, last + 1)) : rotate(path, limits.files_max);
    if (!done) return done;
    if (fits) lines.remove_prefix(last + 1);
  }
  return ok();
}

}  // namespace muir::server
