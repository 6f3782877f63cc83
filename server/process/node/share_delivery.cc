#include "server/process/node/share_delivery.h"

#include "server/coordinator/host/share_state_client.h"

namespace muir::server {
namespace {

std::size_t session_slots(const BrokerConfig& config) {
  return std::stoul(config.value("group.share.max.share.sessions").value());
}

}  // namespace

ShareDelivery::ShareDelivery(SharedServer& shared, HostedReplicas& replicas, const GroupCluster& cluster,
                             ControllerChannel& controller, ShareServices& services,
                             std::function<NodeDialer(Shard&)> make_dialer)
    : cluster_(cluster),
      services_(services),
      dead_letters_({replicas, cluster, controller, shared.request_pool, std::move(make_dialer)}),
      partitions_(replicas, *this, session_slots(*shared.config)) {
  services.partitions = &partitions_;
  services.dead_letters = &dead_letters_;
  shared.publisher.subscribe(partitions_);
}

Task<void> ShareDelivery::stop() {
  co_await partitions_.stop();
  co_await dead_letters_.stop();
}

ShareGroupSettings ShareDelivery::settings_of(std::string_view group_id) const {
  return ShareGroupSettings::of(cluster_, group_id);
}

Task<ShareStateResult> ShareDelivery::read_state(SharePartitionKey key, std::int32_t leader_epoch) {
  return services_.state->read(std::move(key), leader_epoch);
}

Task<ShareStateResult> ShareDelivery::write_state(SharePartitionKey key, ShareState update) {
  return services_.state->write(std::move(key), std::move(update));
}

Task<std::optional<Offset>> ShareDelivery::write_dead_letters(std::string group_id, std::shared_ptr<Partition> source,
                                                              std::vector<DeadLetters> letters) {
  return dead_letters_.write(std::move(group_id), std::move(source), std::move(letters));
}

}  // namespace muir::server
