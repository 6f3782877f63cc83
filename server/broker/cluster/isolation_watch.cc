#include "server/broker/cluster/isolation_watch.h"

#include <algorithm>

#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

Task<Result<bool>> begin_hand_over(Partition& partition) { return partition.appender().begin_hand_over(); }

}  // namespace

// A follower that has ended is fenced before this time is over, and one that runs has fetched.
std::chrono::milliseconds IsolationWatch::silence_max() const {
  constexpr std::chrono::milliseconds kSilenceMin{15'000};
  return std::max<std::chrono::milliseconds>(
      {kSilenceMin, config_.broker_session_timeout_ms * 3 / 2,
       3 * (config_.replica_fetch_wait_max_ms + config_.replica_fetch_backoff_ms)});
}

// Counts checks instead of time, so that a pause of this process is no silence.  Neither is a time without new
// metadata, in which a follower could not be fenced, nor one in which this broker does not reach its followers: after
// an outage of the network they need some time to connect again.
Task<void> IsolationWatch::run() {
  constexpr int kChecks = 5;
  MetadataImagePtr before_silence;
  Leadership led;
  Offset metadata_offset = kNoOffset;
  for (int silent_checks = 0;;) {
    if (silent_checks == 0) before_silence = metadata_.published();
    const bool is_running = co_await pauses_.sleep(silence_max() / kChecks);
    if (!is_running) co_return;
    const Offset previous_offset = std::exchange(metadata_offset, metadata_.published()->last_offset);
    bool is_silent = !replicas_.take_follower_fetches() && previous_offset < metadata_offset;
    if (is_silent && silent_checks == 0) led = co_await leadership_since(before_silence);
    if (is_silent && led.followers.size() > 1) is_silent = co_await reaches(led.followers);
    silent_checks = is_silent ? silent_checks + 1 : 0;
    if (silent_checks < kChecks) continue;
    silent_checks = 0;
    if (led.followers.size() > 1) co_await hand_over(before_silence, led.followers);
  }
}

// Returns the replicated partitions that this broker has led all the time.
Task<IsolationWatch::Leadership> IsolationWatch::leadership_since(MetadataImagePtr before) const {
  const MetadataImagePtr image = metadata_.published();
  Leadership led;
  if (before->cluster.brokers().size() < 3) co_return led;
  TurnBudget budget;
  for (const auto& [id, topic] : image->topics.by_id()) {
    if (budget.is_spent(1)) co_await budget.next();
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != config_.node_id || partition->isr.size() < 2) continue;
      const PartitionRegistration* const then = before->topics.find(id, index);
      if (then == nullptr || then->leader_epoch != partition->leader_epoch) continue;
      led.partitions.push_back({id, index});
      led.followers.insert(partition->isr.begin(), partition->isr.end());
    }
  }
  led.followers.erase(config_.node_id);
  co_return led;
}

// Returns whether each broker accepts a new connection and the login, on the listener that followers use.
Task<bool> IsolationWatch::reaches(const std::set<NodeId>& brokers) {
  const MetadataImagePtr image = metadata_.published();
  for (const NodeId id : brokers) {
    const BrokerRegistration* const broker = image->cluster.broker(id);
    const NodeEndpoint* const endpoint =
        broker == nullptr ? nullptr : broker->listener(config_.inter_broker_listener_name);
    if (endpoint == nullptr) co_return false;
    const NodeAddress address{endpoint->host, endpoint->port};
    const auto connection = co_await dialer_.connect(address, attempt_);
    if (!connection) co_return false;
    (*connection)->close();
  }
  co_return true;
}

// The replicas leave their ISRs as in IsrWithdrawals, and return as followers.
Task<void> IsolationWatch::hand_over(MetadataImagePtr before, const std::set<NodeId>& reached) {
  const Leadership led = co_await leadership_since(before);
  if (led.followers.size() < 2 || !std::ranges::includes(reached, led.followers)) co_return;
  std::size_t kept = 0;
  for (const PartitionKey& key : led.partitions) {
    const auto loses_nothing = co_await replicas_.on_partition(key, &begin_hand_over);
    if (loses_nothing && *loses_nothing) {
      lifecycle_.assigned_to_dir(key, kLostDirectory);
    } else {
      ++kept;
    }
  }
  log_error(
      "Handing over partitions because no follower reaches this broker: check its firewall and advertised.listeners",
      field("partitions", led.partitions.size() - kept), field("kept_for_their_records", kept),
      field("listener", config_.inter_broker_listener_name));
}

}  // namespace muir::server
