#include "server/process/upgrade/upgrade_reports.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>

namespace muir::server {
namespace {

constexpr const char* kFileName = "muir-upgrade-reports";
constexpr int kReportPollMs = 10;

std::string_view prefix_of(UpgradeEvent event) {
  constexpr std::array<std::string_view, 3> kPrefixes{"began ", "succeeded ", "failed "};
  return kPrefixes.at(static_cast<std::size_t>(event));
}

ConfigResult<OwnedFd> open_reports_of(std::int32_t pid) {
  const std::string wanted = fmt::format("/memfd:{} (deleted)", kFileName);
  std::error_code error;
  std::filesystem::directory_iterator entry(fmt::format("/proc/{}/fd", pid), error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::error_code link_error;
    const bool is_wanted = std::filesystem::read_symlink(entry->path(), link_error).native() == wanted;
    if (link_error == std::errc::permission_denied) error = link_error;
    if (error) break;
    if (!is_wanted) continue;
    OwnedFd reports(::open(entry->path().c_str(), O_RDONLY | O_CLOEXEC));
    if (reports && ::lseek(reports.get(), 0, SEEK_END) >= 0) return reports;
    error.assign(errno, std::generic_category());
    break;
  }
  if (error) {
    return invalid_config(
        fmt::format("Cannot inspect process {}: {}. Run this command as the user of the broker", pid, error.message()));
  }
  return invalid_config(fmt::format("Process {} is not a Muir broker that can be upgraded in place", pid));
}

}  // namespace

OwnedFd create_upgrade_reports() { return OwnedFd(::memfd_create(kFileName, MFD_CLOEXEC)); }

void report_upgrade(const OwnedFd& reports, UpgradeEvent event, std::string_view text) {
  std::string line = fmt::format("{}{}", prefix_of(event), text);
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  line += '\n';
  if (reports) static_cast<void>(!::write(reports.get(), line.data(), line.size()));
}

ConfigResult<std::string> request_upgrade(std::int32_t pid, std::chrono::seconds timeout) {
  // The descriptor refers to this process even if its number is reused.
  const OwnedFd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!process) return invalid_config(fmt::format("Cannot find process {}: {}", pid, last_system_error().message()));
  auto reports = open_reports_of(pid);
  if (!reports) return reports.error();
  if (::syscall(SYS_pidfd_send_signal, process.get(), SIGUSR2, nullptr, 0) != 0)
    return invalid_config(fmt::format("Cannot send SIGUSR2 to process {}: {}", pid, last_system_error().message()));
  // The outcome is that of the first upgrade that begins.
  bool has_begun = false;
  std::string text;  // An incomplete line.
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (std::chrono::steady_clock::now() < deadline) {
    pollfd end{process.get(), POLLIN, 0};
    const bool has_ended = ::poll(&end, 1, kReportPollMs) > 0;
    std::array<char, 4096> bytes{};
    for (ssize_t count = 0; (count = ::read(reports->get(), bytes.data(), bytes.size())) > 0;)
      text.append(bytes.data(), static_cast<std::size_t>(count));
    for (auto size = text.find('\n'); size != std::string::npos; size = text.find('\n')) {
      const std::string line = text.substr(0, size);
      text.erase(0, size + 1);
      if (line.starts_with(prefix_of(UpgradeEvent::began))) {
        has_begun = true;
      } else if (has_begun) {
        std::string report = line.substr(line.find(' ') + 1);
        if (line.starts_with(prefix_of(UpgradeEvent::succeeded))) return report;
        return invalid_config(std::move(report));
      }
    }
    if (has_ended) return invalid_config(fmt::format("Process {} has ended during the upgrade: see its log", pid));
  }
  return invalid_config(fmt::format("Process {} has not finished the upgrade within {} s. It continues: see its log",
                                    pid, timeout.count()));
}

}  // namespace muir::server
