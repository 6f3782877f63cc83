#include "server/replica/encryption/key_source.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <thread>

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/crypto.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "server/runtime/child_process.h"

namespace muir::server {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kTextBytesMax = 4096;
constexpr int kPollMs = 20;
constexpr std::chrono::milliseconds kExitPoll{1};

// Tells when a wait must end.
struct Limit {
  SteadyClock::time_point deadline;
  std::stop_token stop;

  bool is_reached() const { return stop.stop_requested() || SteadyClock::now() >= deadline; }
};

// The text of a key while it is read from a descriptor.  Closes the descriptor and overwrites the text in the end.
class KeyFileText {
 public:
  explicit KeyFileText(int fd) : fd_(fd) {}
  KeyFileText(const KeyFileText&) = delete;
  KeyFileText& operator=(const KeyFileText&) = delete;
  ~KeyFileText() {
    OPENSSL_cleanse(text_.data(), text_.size());
    ::close(fd_);
  }

  // Reads to the end, or until the text is too long.
  Result<void> read(const Limit& limit) {
    while (!is_too_long()) {
      if (limit.is_reached()) return make_error_code(boost::system::errc::timed_out);
      pollfd readable{fd_, POLLIN, 0};
      if (::poll(&readable, 1, kPollMs) <= 0) continue;
      const ssize_t count = ::read(fd_, text_.data() + size_, text_.size() - size_);
      if (count == 0) break;
      if (count < 0 && errno != EINTR && errno != EAGAIN) return last_system_error();
      if (count > 0) size_ += static_cast<std::size_t>(count);
    }
    return ok();
  }

  bool is_too_long() const { return size_ == text_.size(); }

  KeyReading parse(std::string_view origin) const {
    KeyList keys;
    for (std::string_view rest(text_.data(), size_); !rest.empty();) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      if (line.find_first_not_of(" \t\r") != std::string_view::npos) keys.push_back(storage::TenantKey::parse(line));
    }
    if (is_too_long() && !keys.empty() && keys.front())
      return invalid_config(fmt::format("{} has {} bytes or more: remove earlier keys", origin, kTextBytesMax));
    if (is_too_long() || std::ranges::count(keys, storage::TenantKeyPtr()) > 0)
      return invalid_config(fmt::format("{} is not a key of 64 hexadecimal digits", origin));
    return keys;
  }

 private:
  int fd_;
  std::array<char, kTextBytesMax> text_{};
  std::size_t size_ = 0;
};

// Returns the status of a child process, or nothing if it had to be killed.
std::optional<int> wait_or_kill(pid_t pid, const Limit& limit) {
  int status = 0;
  for (; !limit.is_reached(); std::this_thread::sleep_for(kExitPoll)) {
    const pid_t ended = ::waitpid(pid, &status, WNOHANG);
    if (ended == pid) return status;
    if (ended < 0 && errno != EINTR) return std::nullopt;  // The id is not of a child any more.
  }
  ::kill(-pid, SIGKILL);
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return std::nullopt;
}

KeyReading read_key_command(const EncryptionSettings& settings, const std::string& tenant,
                            const std::stop_token& stop) {
  std::vector<std::string> words = settings.key_command;
  words.push_back(tenant);
  const std::string& program = settings.key_command.front();
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0)
    return invalid_config(fmt::format("failed to start {}: {}", program, last_system_error().message()));
  KeyFileText text(pipe[0]);
  const auto pid =
      start_child(program, std::move(words), {.output = pipe[1], .searches_path = true, .resets_signals = true});
  ::close(pipe[1]);
  if (!pid) return invalid_config(fmt::format("failed to start {}: {}", program, pid.error().message()));

  const Limit limit{SteadyClock::now() + settings.command_timeout, stop};
  const bool has_ended = text.read(limit) && !text.is_too_long();
  const auto status = wait_or_kill(*pid, has_ended ? limit : Limit{});
  if (!status && !text.is_too_long())
    return invalid_config(fmt::format("{} did not end within {} ms", program, settings.command_timeout.count()));
  if (status && WIFSIGNALED(*status))
    return invalid_config(fmt::format("{} was ended by signal {}", program, WTERMSIG(*status)));
  if (status && WEXITSTATUS(*status) != 0)
    return invalid_config(fmt::format("{} ended with status {}", program, WEXITSTATUS(*status)));
  return text.parse("the output of " + program);
}

}  // namespace

std::string key_file_of(const EncryptionSettings& settings, const std::string& tenant) {
  return fmt::format("{}/{}.key", settings.key_dir, tenant);
}

KeyReading read_key_file(const std::string& path) {
  constexpr std::chrono::seconds kTimeout{10};
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0 && errno == ENOENT) return KeyList();
  if (fd < 0) return invalid_config(fmt::format("failed to open {}: {}", path, last_system_error().message()));
  KeyFileText text(fd);
  const auto read = text.read({SteadyClock::now() + kTimeout, {}});
  if (!read) return invalid_config(fmt::format("failed to read {}: {}", path, read.error().message()));
  return text.parse("the content of " + path);
}

KeyReading read_tenant_keys(const EncryptionSettings& settings, const std::string& tenant,
                            const std::stop_token& stop) {
  if (!settings.key_command.empty()) return read_key_command(settings, tenant, stop);
  if (settings.key_dir.empty()) return KeyList();
  std::error_code ignored;
  if (!std::filesystem::is_directory(settings.key_dir, ignored))
    return invalid_config(fmt::format("muir.encryption.key.dir {} is not a directory", settings.key_dir));
  return read_key_file(key_file_of(settings, tenant));
}

}  // namespace muir::server
