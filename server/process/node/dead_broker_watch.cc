#include "server/process/node/dead_broker_watch.h"

#include <algorithm>
#include <array>

#include "server/runtime/log.h"
#include "server/transport/connecting.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// A process that ends closes its listener perhaps a moment after its connections.
constexpr std::array kPauses{milliseconds{0},   milliseconds{20},  milliseconds{100}, milliseconds{400},
                             milliseconds{500}, milliseconds{500}, milliseconds{500}};
constexpr milliseconds kProbeTimeout{1000};

// Returns whether there are endpoints, and each refuses connections.
template <class Endpoints>
Task<bool> all_refuse(const Endpoints& endpoints, Pool& pool) {
  for (const auto& endpoint : endpoints) {
    const NodeAddress address{endpoint.host, endpoint.port};
    const bool may_live = co_await may_listen(address, &pool, kProbeTimeout);
    if (may_live) co_return false;
  }
  co_return !endpoints.empty();
}

}  // namespace

void DeadBrokerWatch::heartbeats_ended(NodeId broker, std::int64_t epoch) {
  const auto check_there = [this, broker, epoch] { return check(broker, epoch); };
  Shard::current()->tasks().spawn("check whether a broker has ended", call(shared_.controller_shard, check_there));
}

void DeadBrokerWatch::became_active() {
  for (const auto& [id, voter] : shared_.quorum->voters().by_id())
    if (id != shared_.config->node_id)
      shared_.controller_shard.tasks().spawn("check whether a controller has ended", check_voter(voter));
}

// A process may end long after its controller has stopped working, so this goes on for the length of a session.
Task<void> DeadBrokerWatch::check_voter(storage::Voter voter) {
  const auto image = co_await shared_.publisher.latest();
  const BrokerRegistration* const broker = image->cluster.broker(voter.key.id);
  if (broker == nullptr || broker->is_fenced) co_return;
  const Instant session_end = shared_.clock.now() + shared_.config->broker_session_timeout_ms;
  for (std::size_t probe = 0; shared_.clock.now() < session_end; ++probe) {
    co_await sleep_until(shared_.clock.now() + kPauses[std::min(probe, kPauses.size() - 1)]);
    if (!controller_.is_active()) co_return;
    const bool has_ended = co_await all_refuse(voter.endpoints, shared_.pool);
    if (has_ended) co_return co_await check(broker->id, broker->epoch);
  }
}

// On the controller's shard.
Task<void> DeadBrokerWatch::check(NodeId broker, std::int64_t epoch) {
  for (const milliseconds pause : kPauses) {
    co_await sleep_until(shared_.clock.now() + pause);
    const auto image = co_await shared_.publisher.latest();
    const BrokerRegistration* const registration = image->cluster.broker(broker);
    if (!controller_.is_active() || registration == nullptr) co_return;
    if (registration->epoch != epoch || registration->is_fenced) co_return;
    const bool has_ended = co_await all_refuse(registration->listeners, shared_.pool);
    if (!has_ended) continue;
    log_info("Fencing a broker whose process has ended", field("broker", broker.value));
    controller_.broker_lost(broker, epoch);
    co_return;
  }
}

}  // namespace muir::server
