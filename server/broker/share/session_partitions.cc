#include "server/broker/share/session_partitions.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

bool ShareAccess::continues(const ShareAccess& earlier) const {
  const bool has_same_tenant = !tenant.owner_before(earlier.tenant) && !earlier.tenant.owner_before(tenant);
  return !is_audited && has_same_tenant && acls_version == earlier.acls_version && principal == earlier.principal &&
         host == earlier.host;
}

SessionPartitions::SessionPartitions(const HostedReplicas& replicas) : replicas_(replicas) {}

bool SessionPartitions::update(std::span<const SessionPartition> added, std::span<const PartitionKey> forgotten,
                               std::size_t size_max) {
  const std::lock_guard lock(mutex_);
  std::unordered_set<PartitionKey> seen(forgotten.begin(), forgotten.end());
  const auto is_present = [this](const PartitionKey& key) { return partitions_.contains(key); };
  const std::size_t kept = partitions_.size() - static_cast<std::size_t>(std::ranges::count_if(seen, is_present));
  std::vector<SessionPartition> appended;
  for (const SessionPartition& partition : added)
    if (!is_present(partition.key) && seen.insert(partition.key).second) appended.push_back(partition);
  if (kept + appended.size() > size_max) return false;
  if (kept < partitions_.size()) forget(forgotten);
  for (SessionPartition& partition : appended) {
    partition.position = end_position_++;
    due_[partition.position] = &partitions_.emplace(partition.key, partition).first->second;
    positions_.push_back(partition.position);
    positions_by_shard_[replicas_.shard_index(partition.key)].push_back(partition.position);
  }
  return true;
}

// Returns memory too, because the tenant is charged only for the partitions that remain.
void SessionPartitions::forget(std::span<const PartitionKey> keys) {
  Positions removed;
  for (const PartitionKey& key : keys) {
    const auto node = partitions_.extract(key);
    if (node.empty()) continue;
    removed.push_back(node.mapped().position);
    due_.erase(removed.back());
  }
  std::ranges::sort(removed);
  const auto remove_from = [&removed](Positions& positions) {
    std::erase_if(positions, [&](std::uint64_t position) { return std::ranges::binary_search(removed, position); });
    if (positions.size() < positions.capacity() / 2) positions.shrink_to_fit();
  };
  remove_from(positions_);
  for (auto& [shard, positions] : positions_by_shard_) remove_from(positions);
  std::erase_if(positions_by_shard_, [](const auto& entry) { return entry.second.empty(); });
  if (partitions_.size() < partitions_.bucket_count() / 4) partitions_.rehash(0);
}

SessionPartitions::Turn SessionPartitions::begin_turn(ShareAccess access) {
  const std::lock_guard lock(mutex_);
  if (!access.continues(access_)) {
    access_ = std::move(access);
    ++access_epoch_;
    for (const auto& [key, partition] : partitions_) due_[partition.position] = &partition;
  }
  const std::uint64_t turn = turns_++;
  const std::uint64_t first = positions_.empty() ? 0 : positions_[turn % positions_.size()];
  return {positions_.size(), first, end_position_, access_epoch_, shards_from(first)};
}

std::vector<std::size_t> SessionPartitions::shards_from(std::uint64_t position) const {
  std::vector<std::pair<std::uint64_t, std::size_t>> by_distance;
  by_distance.reserve(positions_by_shard_.size());
  for (const auto& [shard, positions] : positions_by_shard_) {
    const auto next = std::ranges::lower_bound(positions, position);
    // The difference wraps around for a lower position, which therefore comes last.
    by_distance.emplace_back((next != positions.end() ? *next : positions.front()) - position, shard);
  }
  std::ranges::sort(by_distance);
  std::vector<std::size_t> shards;
  shards.reserve(by_distance.size());
  for (const auto& [distance, shard] : by_distance) shards.push_back(shard);
  return shards;
}

std::vector<SessionPartition> SessionPartitions::due(Shard& shard, const std::shared_ptr<FetchWait>& wait) {
  const std::lock_guard lock(mutex_);
  waiting_.add(shard, wait);
  std::vector<SessionPartition> partitions;
  partitions.reserve(due_.size());
  for (const auto& [position, partition] : due_) partitions.push_back(*partition);
  return partitions;
}

void SessionPartitions::responded(const PartitionKey& key, bool has_failed) {
  const std::lock_guard lock(mutex_);
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return;
  found->second.must_respond = has_failed;
  if (has_failed) due_[found->second.position] = &found->second;
}

bool SessionPartitions::set_idle(const PartitionKey& key, const Turn& turn) {
  const std::lock_guard lock(mutex_);
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || found->second.position >= turn.end_position || turn.access_epoch != access_epoch_)
    return false;
  due_.erase(found->second.position);
  return true;
}

void SessionPartitions::wake(const PartitionKey& key, TaskGroup& tasks) {
  WaitingFetches waiting;
  {
    const std::lock_guard lock(mutex_);
    const auto found = partitions_.find(key);
    if (found == partitions_.end()) return;
    due_[found->second.position] = &found->second;
    std::swap(waiting, waiting_);
  }
  waiting.wake_all(tasks);
}

std::vector<PartitionKey> SessionPartitions::clear() {
  const std::lock_guard lock(mutex_);
  std::vector<PartitionKey> keys(partitions_.size());
  for (const auto& [key, partition] : partitions_)
    keys[static_cast<std::size_t>(std::ranges::lower_bound(positions_, partition.position) - positions_.begin())] = key;
  due_.clear();
  partitions_.clear();
  positions_.clear();
  positions_by_shard_.clear();
  return keys;
}

std::size_t SessionPartitions::size() const {
  const std::lock_guard lock(mutex_);
  return partitions_.size();
}

std::size_t SessionPartitions::memory_bytes() const {
  // The nodes in partitions_ and due_, a bucket, two positions, and the reference of the share partition.
  constexpr std::size_t kPartitionBytes = 256;
  constexpr std::size_t kShardBytes = 96;
  const std::lock_guard lock(mutex_);
  return sizeof(SessionPartitions) + access_.principal.size() + access_.host.size() +
         partitions_.size() * kPartitionBytes + positions_by_shard_.size() * kShardBytes;
}

}  // namespace muir::server
