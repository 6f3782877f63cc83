#include "server/replica/cleaning/due_partitions.h"

namespace muir::server {

std::vector<std::shared_ptr<Partition>> DuePartitions::take(std::int64_t wall_ms) {
  cancel_removed();
  auto due = replicas_->moved_since(std::exchange(seen_, replicas_->moves()));
  if (!times_.empty())
    for (const auto& partition : due) cancel(partition->id().key);
  while (!by_time_.empty() && by_time_.begin()->first <= wall_ms) {
    const PartitionKey key = by_time_.begin()->second;
    cancel(key);
    if (auto partition = replicas_->get(key)) due.push_back(std::move(*partition));
  }
  visits_ += due.size();
  return due;
}

void DuePartitions::remind(const PartitionKey& key, std::int64_t wall_ms) {
  cancel(key);
  times_.emplace(key, wall_ms);
  by_time_.emplace(wall_ms, key);
}

void DuePartitions::cancel(const PartitionKey& key) {
  if (const auto node = times_.extract(key)) by_time_.erase({node.mapped(), key});
}

void DuePartitions::cancel_removed() {
  auto removed = replicas_->removed_since(seen_);
  if (!removed) {
    removed.emplace();
    for (const auto& [key, time] : times_)
      if (!replicas_->get(key)) removed->push_back(key);
  }
  for (const PartitionKey& key : *removed) cancel(key);
}

}  // namespace muir::server
