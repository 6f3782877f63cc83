#include "server/broker/tiering/orphan_sweeper.h"

#include <algorithm>

#include "server/metadata/state/deletions.h"

namespace muir::server {

void OrphanSweeper::note_last_leader(const storage::RemotePartition& partition) {
  Orphan& orphan = orphans_[key_of(partition)];
  orphan.partition = partition;
  orphan.due = {};
}

void OrphanSweeper::begin_round(Instant began) {
  constexpr std::chrono::hours kDeletionLifetime{1};
  const Instant oldest = began - kDeletionLifetime;
  std::erase_if(seen_deletions_, [oldest](const auto& deletion) { return deletion.second < oldest; });
  std::erase_if(orphans_, [this](const auto& entry) {
    const bool may_be_new = !entry.second.is_being_removed && !seen_deletions_.contains(entry.first.topic_id);
    return may_be_new && context_.image().topics.find(entry.first.topic_id) != nullptr;
  });
  for (auto& [key, orphan] : orphans_) {
    if (orphan.due <= began && !orphan.is_being_removed && !has_deletion(context_.image(), key.topic_id))
      context_.tasks.spawn("delete remote segments", remove(orphan, began));
  }
  for (const PartitionId partition : metadata_.led_here())
    if (being_searched_.insert(partition).second) context_.tasks.spawn("find orphans", find_orphans(partition, began));
}

Task<void> OrphanSweeper::find_orphans(PartitionId metadata_partition, Instant began) {
  co_await YieldToLoop();
  const bool is_read = co_await metadata_.catch_up(metadata_partition, began);
  if (is_read) co_await metadata_.trim(metadata_partition);
  being_searched_.erase(metadata_partition);
  if (!is_read) co_return;
  const TieringSettings& settings = context_.settings;
  for (const storage::RemotePartition& partition : metadata_.without_topic(metadata_partition)) {
    const bool was_seen = seen_deletions_.contains(partition.topic_id);
    const auto delay = was_seen ? std::min(settings.late_write_time(), settings.orphan_delay) : settings.orphan_delay;
    const auto [entry, is_new] = orphans_.try_emplace(key_of(partition), Orphan{partition, began + delay});
    entry->second.due = std::min(entry->second.due, began + delay);
    if (is_new && !was_seen) {
      context_.warn(std::nullopt, "Found remote segments of an unknown topic", partition,
                    "they will be deleted after muir.tiered.orphan.delay.ms");
    }
  }
}

Task<void> OrphanSweeper::remove(Orphan& orphan, Instant began) {
  orphan.is_being_removed = true;
  co_await YieldToLoop();  // The caller iterates over `orphans_`.
  const PartitionKey key = key_of(orphan.partition);
  const bool is_read = co_await metadata_.catch_up(key, began);
  if (is_read) co_await remover_.remove_deleted(orphan.partition);
  orphan.is_being_removed = false;
  const storage::RemoteSegments* const left = metadata_.segments_of(key);
  if (is_read && left != nullptr && left->empty()) orphans_.erase(key);
}

}  // namespace muir::server
