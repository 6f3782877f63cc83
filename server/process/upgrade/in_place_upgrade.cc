#include "server/process/upgrade/in_place_upgrade.h"

#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "server/process/start/configuration_file.h"
#include "server/process/start/service_process.h"
#include "server/process/start/version.h"
#include "server/process/upgrade/upgrade_check.h"
#include "server/process/upgrade/upgrade_reports.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"

namespace muir::server {
namespace {

namespace fs = std::filesystem;

constexpr const char* kStateVariable = "MUIR_UPGRADE_STATE_FD";

// Returns a text that changes when the file is replaced or written.
std::string identity_of(const std::string& path) {
  struct ::stat file{};
  if (::stat(path.c_str(), &file) != 0) return {};
  return fmt::format("{} {} {} {} {}", file.st_dev, file.st_ino, file.st_size, file.st_mtim.tv_sec,
                     file.st_mtim.tv_nsec);
}

Result<OwnedBytes> read_all(int fd) {
  struct ::stat file{};
  if (::fstat(fd, &file) != 0) return last_system_error();
  OwnedBytes bytes(static_cast<std::size_t>(file.st_size));
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pread(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(done));
    if (count < 0) return last_system_error();
    if (count == 0) bytes.resize(done);
    done += static_cast<std::size_t>(count);
  }
  return bytes;
}

Result<> replace_contents(int fd, ByteView bytes) {
  if (::ftruncate(fd, 0) != 0) return last_system_error();
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pwrite(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(done));
    if (count < 0) return last_system_error();
    done += static_cast<std::size_t>(count);
  }
  return ok();
}

}  // namespace

ConfigResult<> InPlaceUpgrade::open() {
  sigset_t upgrade_signal;
  ::sigemptyset(&upgrade_signal);
  ::sigaddset(&upgrade_signal, SIGUSR2);
  ::pthread_sigmask(SIG_BLOCK, &upgrade_signal, nullptr);
  files_ = program_files();
  const char* const variable = std::getenv(kStateVariable);
  if (variable == nullptr) {
    state_.program = files_.started;
    state_.reports = create_upgrade_reports();
    return {};
  }
  const std::string descriptor = variable;
  ::unsetenv(kStateVariable);
  const auto read = read_state(descriptor);
  if (read) return {};
  return invalid_config(fmt::format("Cannot take over the state in {}: {}", kStateVariable, read.error().message));
}

ConfigResult<> InPlaceUpgrade::read_state(const std::string& descriptor) {
  int fd = -1;
  const char* const end = descriptor.data() + descriptor.size();
  if (std::from_chars(descriptor.data(), end, fd).ptr != end) return invalid_config("it is not a number");
  const auto bytes = read_all(fd);
  if (!bytes) return invalid_config(bytes.error().message());
  auto state = UpgradeState::decode(*bytes);
  if (!state) return state.error();
  ::close(fd);
  state_ = std::move(*state);
  inherited_ = std::exchange(state_.handover, {});
  was_upgraded_ = true;
  // After the execution of /proc/self/exe, the name of the process is "exe".
  if (!state_.failure.empty()) ::prctl(PR_SET_NAME, fs::path(state_.program).filename().c_str());
  return {};
}

void InPlaceUpgrade::report_start() {
  if (!was_upgraded_) return;
  const auto pause = std::chrono::duration_cast<std::chrono::milliseconds>(system_clock().now() - inherited_.paused_at);
  if (const std::string failure = std::exchange(state_.failure, {}); !failure.empty()) {
    log_error("Failed to upgrade in place: the old program runs again", field("program", state_.program),
              field("why", failure), field("pause_ms", pause.count()));
    return report_upgrade(state_.reports, UpgradeEvent::failed,
                          fmt::format("Failed to execute {}: {}. The old program runs again", state_.program, failure));
  }
  log_info("Upgraded in place", field("version", kVersion), field("pause_ms", pause.count()),
           field("connections_passed", inherited_.taken), field("connections_closed", inherited_.closed));
  report_upgrade(state_.reports, UpgradeEvent::succeeded,
                 fmt::format("Upgraded to muir {}: pause {} ms, connections passed {}, closed {}", kVersion,
                             pause.count(), inherited_.taken, inherited_.closed));
}

ConfigResult<> InPlaceUpgrade::check(const std::vector<std::uint16_t>& ports) {
  checked_file_ = identity_of(state_.program);
  if (auto asked = ask_successor(state_.program, files_.arguments, ports); !asked) return asked;
  state_file_ = OwnedFd(::memfd_create("muir-upgrade-state", MFD_CLOEXEC));
  if (!state_file_) return invalid_config("failed to create the file for the state: " + last_system_error().message());
  return {};
}

Handover* InPlaceUpgrade::prepare(const std::vector<std::uint16_t>& ports) {
  report_upgrade(state_.reports, UpgradeEvent::began);
  if (const auto checked = check(ports); !checked) {
    const std::string& why = checked.error().message;
    log_error("Refused to upgrade in place", field("program", state_.program), field("why", why));
    report_upgrade(
        state_.reports, UpgradeEvent::failed,
        fmt::format("The broker keeps its old program, because {} cannot take over: {}", state_.program, why));
    return nullptr;
  }
  log_info("Upgrading in place", field("program", state_.program));
  return &state_.handover;
}

// Returns only after a failure, with the reason.
std::string InPlaceUpgrade::execute(const std::string& program) {
  if (const auto written = replace_contents(state_file_.get(), state_.encode()); !written)
    return "failed to write the state: " + written.error().message();
  state_.keep_open_on_exec();
  ::fcntl(state_file_.get(), F_SETFD, 0);
  ::setenv(kStateVariable, std::to_string(state_file_.get()).c_str(), 1);
  std::vector<char*> arguments;
  arguments.reserve(files_.arguments.size() + 1);
  for (std::string& argument : files_.arguments) arguments.push_back(argument.data());
  arguments.push_back(nullptr);
  std::fflush(nullptr);
  ::execv(program.c_str(), arguments.data());
  return last_system_error().message();
}

int InPlaceUpgrade::execute() {
  if (is_stop_requested()) {
    notify("STOPPING=1");
    return 0;
  }
  const bool is_checked = identity_of(state_.program) == checked_file_;
  state_.failure = is_checked ? execute(state_.program) : "the file has changed since its check";
  return fail(fmt::format("Failed to execute {}: {}. Failed to execute the old program: {}", state_.program,
                          state_.failure, execute(files_.running)));
}

}  // namespace muir::server
