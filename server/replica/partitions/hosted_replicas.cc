#include "server/replica/partitions/hosted_replicas.h"

#include "wire/base/check.h"

namespace muir::server {

Result<std::shared_ptr<Partition>> ShardReplicas::get(const PartitionKey& key) const {
  if (const auto found = hosted_.find(key); found != hosted_.end()) return found->second.partition;
  const auto absent = absent_.find(key);
  if (absent == absent_.end()) return ReplicaErrc::unknown_topic_or_partition;
  if (absent->second == Absence::offline) return ReplicaErrc::kafka_storage_error;
  return ReplicaErrc::not_leader_or_follower;
}

void ShardReplicas::host(std::shared_ptr<Partition> partition) {
  const PartitionKey key = partition->id().key;
  absent_.erase(key);
  Hosted& hosted = hosted_[key];
  hosted.partition = std::move(partition);
  partition_moved(*hosted.partition);
}

void ShardReplicas::mark_offline(const PartitionKey& key) {
  remove(key);
  absent_[key] = Absence::offline;
}

void ShardReplicas::mark_remote(const PartitionKey& key) {
  remove(key);
  absent_[key] = Absence::remote;
}

std::shared_ptr<Partition> ShardReplicas::forget(const PartitionKey& key) {
  absent_.erase(key);
  return remove(key);
}

std::shared_ptr<Partition> ShardReplicas::remove(const PartitionKey& key) {
  ++moves_;
  auto node = hosted_.extract(key);
  if (node.empty()) return nullptr;
  if (removals_.size() == kRemovalsKeptMax) {
    last_dropped_removal_ = removals_.front().move;
    removals_.pop_front();
  }
  removals_.push_back({key, moves_});
  return std::move(node.mapped().partition);
}

std::vector<std::shared_ptr<Partition>> ShardReplicas::all() const {
  std::vector<std::shared_ptr<Partition>> partitions;
  partitions.reserve(hosted_.size());
  for (const auto& [key, hosted] : hosted_) partitions.push_back(hosted.partition);
  return partitions;
}

void ShardReplicas::partition_moved(const Partition& partition) {
  ++moves_;
  const auto found = hosted_.find(partition.id().key);
  if (found == hosted_.end()) return;
  Hosted& hosted = found->second;
  hosted.last_move = moves_;
  hosted.unlink();
  by_last_move_.push_back(hosted);
  if (partition.log().flusher().has_timed_chores()) with_timed_chores_.insert(partition.id().key);
  note_awaited_followers(partition);
}

void ShardReplicas::note_awaited_followers(const Partition& partition) {
  for (const NodeId follower : partition.state().isr().committed()) {
    if (!partition.state().awaits_first_fetch_of(follower)) continue;
    AwaitedFollower& awaited = awaited_[follower];
    awaited.partition = partition.id().key;
    awaited.watches.tell_once();
    if (!hurry_others_ || Shard::current() == nullptr) continue;
    const Instant now = Shard::current()->clock().now();
    if (now + kHurryTime / 2 < awaited.others_hurried_until) continue;
    awaited.others_hurried_until = now + kHurryTime;
    hurry_others_(follower);
  }
}

Task<void> ShardReplicas::hurry(NodeId follower) {
  AwaitedFollower& awaited = awaited_[follower];
  awaited.hurried_until = Shard::current()->clock().now() + kHurryTime;
  awaited.watches.tell_once();
  co_return;
}

bool ShardReplicas::awaits_first_fetch_of(NodeId follower) const {
  const auto awaited = awaited_.find(follower);
  if (awaited == awaited_.end()) return false;
  const Shard* const here = Shard::current();
  if (here != nullptr && here->clock().now() < awaited->second.hurried_until) return true;
  const auto hosted = hosted_.find(awaited->second.partition);
  return hosted != hosted_.end() && hosted->second.partition->state().awaits_first_fetch_of(follower);
}

std::vector<std::shared_ptr<Partition>> ShardReplicas::moved_since(std::uint64_t seen) const {
  std::vector<std::shared_ptr<Partition>> partitions;
  for (auto one = by_last_move_.rbegin(); one != by_last_move_.rend() && one->last_move > seen; ++one)
    partitions.push_back(one->partition);
  return partitions;
}

std::optional<std::vector<PartitionKey>> ShardReplicas::removed_since(std::uint64_t seen) const {
  if (seen < last_dropped_removal_) return std::nullopt;
  std::vector<PartitionKey> keys;
  for (auto one = removals_.rbegin(); one != removals_.rend() && one->move > seen; ++one) keys.push_back(one->key);
  return keys;
}

std::vector<std::shared_ptr<Partition>> ShardReplicas::take_those_with_timed_chores() {
  std::vector<std::shared_ptr<Partition>> partitions;
  for (const PartitionKey& key : std::exchange(with_timed_chores_, {}))
    if (const auto found = hosted_.find(key); found != hosted_.end()) partitions.push_back(found->second.partition);
  return partitions;
}

HostedReplicas::HostedReplicas(std::vector<Shard*> shards, const std::vector<ShardPlacement>& placement)
    : shards_(std::move(shards)) {
  CHECK(!shards_.empty());
  for (std::size_t i = 0; i < shards_.size(); ++i) replicas_.push_back(std::make_unique<ShardReplicas>());
  for (const ShardPlacement& one : placement) placed_[{one.topic_id, one.partition}] = one.shard;
  if (shards_.size() == 1) return;
  for (const auto& one : replicas_) one->hurry_others_ = [this](NodeId follower) { hurry_on_other_shards(follower); };
}

void HostedReplicas::hurry_on_other_shards(NodeId follower) {
  Shard* const here = Shard::current();
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    if (shards_[i] == here || here->is_stopping()) continue;
    here->tasks().spawn("hurry a follower", call(*shards_[i], [this, i, follower] { return on(i).hurry(follower); }));
  }
}

std::size_t HostedReplicas::shard_index(const PartitionKey& key) const {
  if (shards_.size() == 1) return 0;
  if (!placed_.empty() && placed_.contains(key)) return placed_.at(key);
  return (std::hash<Uuid>{}(key.topic_id) + static_cast<std::size_t>(key.partition.value)) % shards_.size();
}

Shard& HostedReplicas::home_of(const PartitionKey& key) const { return *shards_[shard_index(key)]; }

}  // namespace muir::server
