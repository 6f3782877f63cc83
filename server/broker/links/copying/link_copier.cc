#include "server/broker/links/copying/link_copier.h"

#include <utility>

#include "server/broker/links/context/copy_freeze.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::hours kCopierIdleTime{1};
constexpr std::chrono::milliseconds kEpochRetryPause{500};

}  // namespace

LinkCopier::LinkCopier(const Broker& broker, ShardReplicas& replicas, CopyMemory& memory)
    : broker_(broker), host_{*Shard::current(), replicas, memory, broker.pool, broker.tenants} {}

void LinkCopier::set_topic(const TopicCopy& mark, const Epochs& led) {
  std::map<PartitionId, CopiedPartitionPtr> retired;
  auto one = partitions_.lower_bound({mark.topic_id, PartitionId{0}});
  while (one != partitions_.end() && one->first.topic_id == mark.topic_id) {
    const auto epoch = led.find(one->first.partition);
    if (epoch != led.end() && epoch->second == one->second->leader_epoch()) {
      ++one;
      continue;
    }
    one->second->retire();
    host_.wanted_epochs.erase(one->first);
    if (router_) router_->recheck(one->first);
    retired[one->first.partition] = one->second;
    one = partitions_.erase(one);
  }
  for (const auto& [index, epoch] : led) {
    CopiedPartitionPtr& copy = partitions_[{mark.topic_id, index}];
    if (copy) continue;
    copy = std::make_shared<CopiedPartition>(host_, mark, index, epoch, retired[index].get());
    if (router_) router_->add(copy);
  }
}

void LinkCopier::set_link(const LinkRecord& link, std::shared_ptr<CopyRate> rate) {
  const bool has_same_source =
      link.settings == host_.link.settings && link.source_cluster_id == host_.link.source_cluster_id;
  host_.link = link;
  host_.rate = std::move(rate);
  if (!has_same_source || !may_change_copies(link)) stop_router();
  if (const auto router = router_) router->wake();
  host_.wakeups.notify();
}

void LinkCopier::stop_router() {
  host_.may_change_logs = false;
  if (const auto router = std::exchange(router_, nullptr)) router->stop();
}

void LinkCopier::stop() {
  host_.wakeups.stop();
  stop_router();
}

// A router begins only when the last one has ended, so that two never use the same partition.
Task<void> LinkCopier::run() {
  TaskGroup background;
  background.spawn("raise the epochs of copies", raise_epochs());
  while (!host_.wakeups.is_stopped()) {
    if (!may_change_copies(host_.link)) {
      co_await host_.wakeups.wait(kCopierIdleTime);
      continue;
    }
    const auto router = std::make_shared<CopyRouter>(host_);
    for (const auto& [key, copy] : partitions_) router->add(copy);
    router_ = router;
    host_.may_change_logs = true;
    co_await router->run();
    co_await YieldToLoop();  // The caller that has ended it may still use its connections.
  }
  co_await background.close();
}

// This goes on in every phase: a truncated copy serves nobody until it has its epoch.
Task<void> LinkCopier::raise_epochs() {
  while (!host_.wakeups.is_stopped()) {
    if (host_.wanted_epochs.empty()) {
      co_await host_.wakeups.wait(kCopierIdleTime);
      co_await YieldToLoop();
      continue;
    }
    LinkChange change;
    change.link = host_.link.name;
    for (const auto& [key, epoch] : host_.wanted_epochs) {
      if (change.epochs.size() == LinkChange::kTopicsMax) break;
      change.epochs.push_back({key.topic_id, key.partition.value, epoch.value});
    }
    const auto commit = [this, &change] { return broker_.context.change(change); };
    const auto committed = co_await call(broker_.first_shard, commit);
    const EpochRaise& first = change.epochs.front();
    if (!host_.wanted_epochs.contains({first.topic_id, PartitionId{first.partition}})) continue;
    if (!committed)
      log_warn("Failed to raise the leader epochs of copies", field("link", change.link),
               field("error", committed.error().message));
    co_await host_.wakeups.wait(kEpochRetryPause);
  }
}

}  // namespace muir::server
