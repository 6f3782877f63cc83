#include "wire/base/read_file.h"

#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "wire/base/owned_fd.h"
#include "wire/base/result.h"

namespace muir {
namespace {

constexpr std::size_t kReadBytes = 64 << 10;

FileError cannot_read(const std::string& path, std::string_view cause) {
  return {fmt::format("cannot read {}: {}", path, cause)};
}

bool has_input(int fd, std::chrono::milliseconds timeout) {
  pollfd wanted{fd, POLLIN, 0};
  int ready = 0;
  do {
    ready = ::poll(&wanted, 1, static_cast<int>(timeout.count()));
  } while (ready < 0 && errno == EINTR);
  return ready > 0;
}

}  // namespace

FileText read_named_file(const std::string& path, std::chrono::milliseconds pipe_timeout) {
  // Opening a pipe that nobody writes to would block for ever.
  const OwnedFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct ::stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return cannot_read(path, last_system_error().message());
  if (S_ISDIR(status.st_mode))
    return cannot_read(path, "it is a directory (Docker makes one for a volume whose file is missing on the host)");
  const bool is_pipe = S_ISFIFO(status.st_mode);
  if (!is_pipe) ::fcntl(file.get(), F_SETFL, O_RDONLY);  // A terminal blocks until something is typed.
  std::string text;
  for (;;) {
    if (is_pipe && !has_input(file.get(), pipe_timeout)) return cannot_read(path, "it is a pipe that nobody writes to");
    const std::size_t size = text.size();
    text.resize(size + kReadBytes);
    const ssize_t got = ::read(file.get(), text.data() + size, kReadBytes);
    if (got < 0 && (errno == EINTR || (is_pipe && errno == EAGAIN))) {
      text.resize(size);
      continue;
    }
    if (got < 0) return cannot_read(path, last_system_error().message());
    text.resize(size + static_cast<std::size_t>(got));
    if (got == 0) return FileText(std::move(text));
    if (text.size() > kNamedFileBytesMax) return cannot_read(path, "it is larger than 16 MiB");
  }
}

bool is_utf_16(std::string_view text) {
  // Without a mark every other byte of ASCII letters is NUL.
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         text.substr(0, 4).find('\0') != std::string_view::npos;
}

}  // namespace muir
