#include "server/process/start/service_note.h"

#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "storage/disk/atomic_file.h"
#include "storage/log/files/meta_properties.h"

namespace muir::server {
namespace {

constexpr std::uint64_t kNoteBytesMax = 1 << 20;

}  // namespace

// The children of another service, such as a runner of tests, inherit its variables.
ServiceNote::ServiceNote(storage::Disk& disk, const BrokerConfig& config) : disk_(disk), config_(config) {
  const char* const folders = std::getenv("STATE_DIRECTORY");
  const char* const pid = std::getenv("SYSTEMD_EXEC_PID");
  if (folders == nullptr || *folders == 0 || (pid != nullptr && pid != std::to_string(::getpid()))) return;
  const std::string_view all = folders;
  path_ = fmt::format("{}/node-{}-has-data", all.substr(all.rfind(':') + 1), config.node_id.value);
}

// A directory of metadata that has been used prevents a format of the others by itself.
ConfigResult<> ServiceNote::check_may_format() const {
  if (!path_) return {};
  const auto metadata = storage::read_meta_properties(disk_, config_.metadata_log_dir).run_inline();
  if (!metadata || *metadata) return {};
  const auto note = storage::read_file(disk_, *path_, kNoteBytesMax).run_inline();
  if (!note) return invalid_config(fmt::format("Cannot read {}: {}", *path_, note.error().message()));
  if (!*note) return {};
  return invalid_config(
      fmt::format("No readable meta.properties files found in {}, although this service has had data in {}. Mount its "
                  "disk, or correct log.dirs. If the data is lost and the node is to begin empty, remove {}",
                  config_.metadata_log_dir, trim(as_text(**note)), *path_));
}

ConfigResult<> ServiceNote::write() const {
  if (!path_) return {};
  const std::string text = fmt::format("{}\n", fmt::join(config_.log_dirs, ","));
  const auto old = storage::read_file(disk_, *path_, kNoteBytesMax).run_inline();
  if (old && *old && as_text(**old) == text) return {};
  const ByteView bytes = as_bytes(text);
  const auto written = storage::write_atomically(disk_, *path_, OwnedBytes(bytes.begin(), bytes.end())).run_inline();
  if (written) return {};
  return invalid_config(fmt::format("Cannot write {}, which protects the service from starting without its disk: {}",
                                    *path_, written.error().message()));
}

}  // namespace muir::server
