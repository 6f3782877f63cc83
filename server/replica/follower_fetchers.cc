#include "server/replica/follower_fetchers.h"

#include <fmt/format.h>

namespace muir::server {

NodeDialer FollowerFetchers::make_dialer(std::string_view purpose) const {
  NodeDialer::Settings settings;
  settings.client_id = fmt::format("broker-{}-{}-{}", settings_.self.value, purpose, shard_.id().value);
  settings.setup_timeout = settings_.setup_timeout;
  settings.silence_max = settings_.silence_max;
  settings.receive_buffer_bytes = settings_.receive_buffer_bytes;
  return {shard_, &pool_, security_, std::move(settings)};
}

DamageRepairs* FollowerFetchers::repairs() {
  if (is_closed_) return nullptr;
  if (!repairs_) repairs_ = std::make_unique<DamageRepairs>(make_dialer("repair"), cluster_, settings_);
  return repairs_.get();
}

void FollowerFetchers::follow(const std::shared_ptr<Partition>& partition) {
  const auto position = partition->follower().follow_position();
  if (!position || is_closed_) return;
  const NodeId leader = position->leader;
  auto& followed = followed_[leader];
  if (!followed) {
    const auto notify = [this, leader](Shard& shard, FollowedPartitions& partitions,
                                       FollowedPartitions::Notice notice) {
      FollowerFetchers* const there = all_[shard.id().value].get();
      const auto serve_there = [there, leader, &partitions, notice] {
        return there->serve(leader, partitions, notice);
      };
      if (!is_closed_) fetching_.spawn("notify a fetcher", call(shard, serve_there));
    };
    Shard& shared = settings_.is_shared ? all_[static_cast<std::size_t>(leader.value) % all_.size()]->shard_ : shard_;
    followed = std::make_unique<FollowedPartitions>(
        FollowedPartitions::Host{shard_, shared, settings_.self, leader, settings_.backoff, notify});
  }
  followed->add(partition);
}

Task<void> FollowerFetchers::serve(NodeId leader, FollowedPartitions& partitions, FollowedPartitions::Notice notice) {
  if (is_closed_) co_return;
  if (!dialer_) dialer_ = std::make_unique<NodeDialer>(make_dialer("fetcher"));
  auto& fetcher = by_leader_[leader];
  if (!fetcher) {
    fetcher = std::make_unique<LeaderFetcher>(leader, cluster_, *dialer_, settings_);
    fetching_.spawn(fmt::format("fetch from broker {}", leader.value), fetcher->run());
  }
  fetcher->serve(partitions, notice);
}

Task<bool> FollowerFetchers::repair(std::shared_ptr<Partition> partition) {
  if (is_closed_) co_return false;
  co_return co_await repairs()->repair(std::move(partition));
}

Task<void> FollowerFetchers::close() {
  is_closed_ = true;
  for (const auto& [leader, fetcher] : by_leader_) fetcher->close();
  for (const auto& [leader, partitions] : followed_) partitions->close();
  if (repairs_) co_await repairs_->close();
  co_await fetching_.close();
}

}  // namespace muir::server
