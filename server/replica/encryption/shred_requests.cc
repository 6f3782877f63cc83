#include "server/replica/encryption/shred_requests.h"

#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "server/runtime/log.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/files/log_directory.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::server {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::milliseconds kPollInterval{200};
constexpr std::streamsize kLineBytesMax = 256;

std::string request_in(const std::string& log_dir) { return fmt::format("{}/{}", log_dir, kShredRequestFile); }

// Returns nothing until the whole line is written.
std::optional<std::string> read_tenant(const std::string& path) {
  std::array<char, kLineBytesMax> line{};
  if (!std::ifstream(path).getline(line.data(), line.size()).good()) return std::nullopt;
  return line.data();
}

void serve_until_stopped(const std::stop_token& stop, KeyRing& keys, const std::vector<std::string>& log_dirs) {
  std::map<std::string, fs::file_time_type> refused;  // By path.  Each request is tried once.
  while (sleep_unless_stopped(kPollInterval, stop)) {
    for (const std::string& dir : log_dirs) {
      const std::string path = request_in(dir);
      std::error_code error;
      const auto written_at = fs::last_write_time(path, error);
      const auto tenant = error || refused[path] == written_at ? std::nullopt : read_tenant(path);
      if (!tenant) continue;
      if (keys.drop_deleted_key(*tenant, stop)) {
        fs::remove(path, error);
        continue;
      }
      refused[path] = written_at;
      log_error("Failed to drop encryption key: the key source still gives it, or it is in use",
                field("tenant", *tenant));
    }
  }
}

ConfigResult<> request_from_broker(storage::Disk& disk, const std::string& path, const std::string& tenant,
                                   std::chrono::milliseconds timeout) {
  const auto locked = disk.lock(path).get();  // Keeps out a second shred.
  if (!locked) return invalid_config(fmt::format("Cannot lock {}: {}", path, locked.error().message()));
  std::error_code error;
  fs::permissions(path, fs::perms::group_read | fs::perms::others_read, fs::perm_options::add, error);
  if (!(std::ofstream(path) << tenant << '\n' << std::flush)) return invalid_config("Cannot write " + path);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (std::chrono::steady_clock::now() < deadline) {
    if (!fs::exists(path, error) && !error) return {};
    std::this_thread::sleep_for(kPollInterval / 4);
  }
  fs::remove(path, error);
  return invalid_config(
      fmt::format("The running broker has not dropped the key within {} ms; see its log, or stop it", timeout.count()));
}

}  // namespace

ShredRequests::ShredRequests(KeyRing& keys, std::vector<std::string> log_dirs)
    : thread_(serve_until_stopped, std::ref(keys), std::move(log_dirs)) {}

ConfigResult<bool> request_key_drop(const std::vector<std::string>& log_dirs, const std::string& tenant,
                                    std::chrono::milliseconds timeout) {
  storage::PosixDisk disk;
  for (const std::string& dir : log_dirs) {
    // A lock file that root creates here would keep the broker out.
    const auto lock_file = disk.status(fmt::format("{}/{}", dir, storage::kLockFile)).get();
    if (lock_file && !*lock_file) continue;
    const Error error = storage::lock_log_directory(disk, dir).get().error();
    if (!error) continue;
    if (error != boost::system::errc::operation_would_block)
      return invalid_config(fmt::format("Cannot tell whether a broker uses {}: {}", dir, error.message()));
    const auto dropped = request_from_broker(disk, request_in(dir), tenant, timeout);
    if (!dropped) return dropped.error();
    return true;
  }
  return false;
}

}  // namespace muir::server
