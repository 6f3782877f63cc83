#include "server/replica/partitions/follower_fetchers.h"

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
  if (!dialer_) dialer_ = std::make_unique<NodeDialer>(make_dialer("fetcher"));
  auto& fetcher = by_leader_[position->leader];
  if (!fetcher) {
    fetcher = std::make_unique<LeaderFetcher>(position->leader, cluster_, *dialer_, settings_);
    fetching_.spawn(fmt::format("fetch from broker {}", position->leader.value), fetcher->run());
  }
  fetcher->add(partition);
}

Task<bool> FollowerFetchers::repair(std::shared_ptr<Partition> partition) {
  if (is_closed_) co_return false;
  co_return co_await repairs()->repair(std::move(partition));
}

Task<void> FollowerFetchers::close() {
  is_closed_ = true;
  for (const auto& [leader, fetcher] : by_leader_) fetcher->close();
  if (repairs_) co_await repairs_->close();
  co_await fetching_.close();
}

}  // namespace muir::server
