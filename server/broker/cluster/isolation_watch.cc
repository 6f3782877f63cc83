#include "server/broker/cluster/isolation_watch.h"

#include <algorithm>
#include <set>
#include <vector>

#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {

// A follower that has ended is fenced before this time is over, and one that runs has fetched.
std::chrono::milliseconds IsolationWatch::silence_max() const {
  constexpr std::chrono::milliseconds kSilenceMin{15'000};
  return std::max<std::chrono::milliseconds>(
      {kSilenceMin, config_.broker_session_timeout_ms * 3 / 2,
       3 * (config_.replica_fetch_wait_max_ms + config_.replica_fetch_backoff_ms)});
}

// Counts checks instead of time, so that a pause of this process is no silence.  Neither is a time without new
// metadata, in which a follower could not be fenced.
Task<void> IsolationWatch::run() {
  constexpr int kChecks = 5;
  MetadataImagePtr before_silence;
  Offset metadata_offset = kNoOffset;
  for (int silent_checks = 0;;) {
    if (silent_checks == 0) before_silence = metadata_.published();
    const bool is_running = co_await pauses_.sleep(silence_max() / kChecks);
    if (!is_running) co_return;
    const Offset previous_offset = std::exchange(metadata_offset, metadata_.published()->last_offset);
    const bool is_silent = !replicas_.take_follower_fetches() && previous_offset < metadata_offset;
    silent_checks = is_silent ? silent_checks + 1 : 0;
    if (silent_checks < kChecks) continue;
    silent_checks = 0;
    if (before_silence->cluster.brokers().size() > 2) co_await hand_over(before_silence);
  }
}

// The replicas leave their ISRs as in IsrWithdrawals, and return as followers.
Task<void> IsolationWatch::hand_over(MetadataImagePtr before) {
  const MetadataImagePtr image = metadata_.published();
  std::vector<PartitionKey> led;
  std::set<NodeId> in_sync;
  TurnBudget budget;
  for (const auto& [id, topic] : image->topics.by_id()) {
    if (budget.is_spent(1)) co_await budget.next();
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != config_.node_id || partition->isr.size() < 2) continue;
      const PartitionRegistration* const then = before->topics.find(id, index);
      if (then == nullptr || then->leader_epoch != partition->leader_epoch) continue;
      led.push_back({id, index});
      in_sync.insert(partition->isr.begin(), partition->isr.end());
    }
  }
  if (in_sync.size() < 3) co_return;
  log_error(
      "Handing over partitions because no follower reaches this broker: check its firewall and advertised.listeners",
      field("partitions", led.size()), field("listener", config_.inter_broker_listener_name));
  for (const PartitionKey& key : led) lifecycle_.assigned_to_dir(key, kLostDirectory);
}

}  // namespace muir::server
