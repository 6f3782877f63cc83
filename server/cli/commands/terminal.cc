#include "server/cli/commands/terminal.h"

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "wire/base/read_file.h"
#include "wire/base/stoppable_sleep.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kProgressInterval{500};
constexpr std::size_t kPasswordBytesMax = 4096;
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

bool takes_escape_sequences(int fd) { return ::isatty(fd) == 1 && environment_variable("TERM") != "dumb"; }

operations::OperationResult<std::string> password_in(std::string_view text) {
  if (is_utf_16(text)) return operations::invalid_argument("The password is in UTF-16. Save it as UTF-8.");
  text = text.substr(0, text.find('\n'));
  if (text.size() > kPasswordBytesMax)
    return operations::invalid_argument(fmt::format("The password is longer than {} bytes.", kPasswordBytesMax));
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  return std::string(trim(text));
}

// Stops after the first byte that is too much for a password.
std::string read_line() {
  std::string line;
  while (line.size() <= kPasswordBytesMax) {
    const int c = std::getchar();
    if (c == EOF || c == '\n') break;
    line += static_cast<char>(c);
  }
  return line;
}

// While it exists, a signal that ends the process first turns the echo of the terminal on again.
class EchoOnSignal {
 public:
  EchoOnSignal() {
    struct sigaction action{};
    action.sa_handler = restore_and_end;
    action.sa_flags = SA_RESETHAND;
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      ::sigaction(kSignals[i], nullptr, &previous_[i]);
      if (previous_[i].sa_handler != SIG_IGN) ::sigaction(kSignals[i], &action, nullptr);
    }
  }
  EchoOnSignal(const EchoOnSignal&) = delete;
  ~EchoOnSignal() {
    for (std::size_t i = 0; i < kSignals.size(); ++i) ::sigaction(kSignals[i], &previous_[i], nullptr);
  }

 private:
  static constexpr std::array kSignals{SIGINT, SIGQUIT, SIGTERM, SIGHUP};

  static void restore_and_end(int signal) {
    if (termios settings{}; ::tcgetattr(STDIN_FILENO, &settings) == 0) {
      settings.c_lflag = (settings.c_lflag & ~static_cast<tcflag_t>(ECHONL)) | ECHO;
      ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings);  // The shell must not read a part of the password.
    }
    if (::getpid() == 1) ::_exit(128 + signal);  // The kernel would ignore the signal.
    ::raise(signal);
  }

  std::array<struct sigaction, kSignals.size()> previous_{};
};

operations::OperationResult<std::string> ask_for_password(const termios& settings) {
  const EchoOnSignal guard;
  termios hidden = settings;
  hidden.c_lflag = (hidden.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
  if (::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) != 0)
    return operations::invalid_argument("Failed to hide the input of the terminal. Use --password-file.");
  std::fputs("Password: ", stderr);
  const std::string password = read_line();
  std::fputs("Password again: ", stderr);
  const std::string repeated = read_line();
  ::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  if (password != repeated) return operations::invalid_argument("The two passwords differ.");
  return password_in(password);
}

}  // namespace

bool output_has_colors() { return takes_escape_sequences(STDOUT_FILENO) && environment_variable("NO_COLOR").empty(); }

operations::OperationResult<std::string> read_password(const std::string& file) {
  if (!file.empty()) {
    const FileText text = read_named_file(file);
    if (!text) return operations::invalid_argument(text.error().message);
    return password_in(*text);
  }
  termios settings{};
  if (::tcgetattr(STDIN_FILENO, &settings) == 0) return ask_for_password(settings);
  return password_in(read_line());
}

void ProgressLine::set(std::string_view text) {
  const std::scoped_lock lock(mutex_);
  text_ = text;
  if (text.ends_with("; retrying") && !takes_escape_sequences(STDERR_FILENO)) {
    const auto now = std::chrono::steady_clock::now();
    auto& due = retries_.try_emplace(text_, now + std::chrono::seconds(1)).first->second;
    if (now < due) return;
    due = std::chrono::steady_clock::time_point::max();
    print_notice("muir", text);
  }
  if (!thread_.joinable() && takes_escape_sequences(STDERR_FILENO))
    thread_ = std::jthread([this](const std::stop_token& stop) { draw_until_done(stop); });
}

void ProgressLine::print_above(std::string_view text) {
  const std::scoped_lock lock(mutex_);
  if (thread_.joinable()) std::fputs("\r\x1b[K", stderr);
  print_notice("muir", text);
}

void ProgressLine::draw_until_done(const std::stop_token& stop) {
  const auto start = std::chrono::steady_clock::now();
  bool is_drawn = false;
  while (sleep_unless_stopped(kProgressInterval, stop)) {
    const std::scoped_lock lock(mutex_);
    const auto elapsed = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - start);
    // Wrapping is off while the line is written, because only one row is erased.
    std::fputs(fmt::format("\r\x1b[K\x1b[?7l{} ({} s)\x1b[?7h", escape_controls(text_), elapsed.count()).c_str(),
               stderr);
    is_drawn = true;
  }
  if (is_drawn) std::fputs("\r\x1b[K", stderr);
}

bool write_output(const std::string& text) {
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
}

}  // namespace muir::server
