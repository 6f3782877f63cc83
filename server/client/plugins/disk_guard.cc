#include "server/client/plugins/disk_guard.h"

#include <algorithm>

#include "server/client/connection/cluster_layout.h"
#include "server/client/plugins/throttle_factor.h"
#include "server/runtime/log.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kExpiryInterval{10};

// Fails unless every broker that is not fenced responds.  Offline log directories have no sizes, and are left out.
operations::OperationResult<std::vector<Volume>> read_volumes(const PluginClient& client) {
  operations::ClusterConnection cluster(client.bootstrap_servers(), client.dialer(),
                                        {.timeout = PluginClient::kTimeout});
  const auto layout = operations::read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  wire::DescribeLogDirsRequest request;
  request.topics.emplace();  // No partitions, so that their number does not matter.
  std::vector<Volume> volumes;
  for (const auto& [broker, address] : layout->brokers) {
    const auto response = cluster.call<wire::DescribeLogDirsResponse>(address, request);
    if (!response) return response.error();
    if (response->error_code != wire::ErrorCode::NONE)
      return operations::refused(response->error_code, "the log directories of " + address);
    for (const auto& dir : response->results) {
      if (dir.total_bytes >= 0 && dir.usable_bytes >= 0)
        volumes.push_back({broker, std::string(dir.log_dir), dir.total_bytes, dir.usable_bytes});
    }
  }
  return volumes;
}

void log_factor(const ThrottleFactor& factor) {
  if (factor.is_fallback()) {
    log_warn("Applied the fallback to the produce rate: the free disk space is unknown",
             field("factor", factor.value()));
  } else if (const Volume* const full = factor.full_volume()) {
    log_warn("Stopped producers: a volume is at its limit", field("broker", full->broker),
             field("log_dir", full->log_dir), field("available_bytes", full->available_bytes));
  } else {
    log_info("Restored the produce rate: no volume is at its limit");
  }
}

}  // namespace

void guard_disks(const DiskGuardConfig& config, PluginClient& client, const std::function<void(double)>& apply) {
  const Clock& clock = system_clock();
  Instant next_check = clock.now();
  ThrottleFactor factor(config, next_check);
  while (client.pause(std::min<Instant::duration>(next_check - clock.now(), kExpiryInterval))) {
    const std::pair before(factor.value(), factor.is_fallback());
    Instant now = clock.now();
    if (now >= next_check) {
      const auto volumes = read_volumes(client);
      if (client.is_stopping()) return;
      now = clock.now();
      next_check = now + config.check_interval;
      if (volumes)
        factor.observe(*volumes, now);
      else
        log_warn("Failed to read the free disk space of the brokers", field("reason", volumes.error().to_string()));
    }
    factor.expire(now);
    if (before == std::pair(factor.value(), factor.is_fallback())) continue;
    apply(factor.value());
    log_factor(factor);
  }
}

}  // namespace muir::server
