#include "server/replica/log_restores.h"

#include <algorithm>
#include <utility>

#include "server/metadata/state/deletions.h"
#include "server/runtime/log.h"
#include "server/runtime/shard.h"

namespace muir::server {

Task<std::optional<LogRestores::Restored>> LogRestores::take(const ReplicaChange& change, Instant deadline) {
  constexpr std::chrono::milliseconds kPollInterval{1};
  const auto [entry, is_new] = restores_.try_emplace(change.id.key, Restore{change.id.topic});
  Restore& restore = entry->second;
  if (is_new) {
    ReplicaChange copy{.id = change.id,
                       .registration = change.registration,
                       .config = change.config,
                       .directory = change.directory,
                       .note = change.note};
    tasks_.spawn("restore a kept log", run(std::move(copy), restore));
    const Clock& clock = Shard::current()->clock();
    while (!restore.result && clock.now() < deadline) co_await sleep_until(clock.now() + kPollInterval);
    restore.is_awaited = false;
    if (!restore.result)
      log_info("Opening an undeleted log in the background", field("partition", change.id.to_string()));
  }
  if (!restore.result) co_return std::nullopt;
  co_return std::move(restores_.extract(change.id.key).mapped().result);
}

Task<void> LogRestores::run(ReplicaChange change, Restore& restore) {
  const auto turn = co_await lanes_[begun_++ % lanes_.size()].turn();
  if (is_stopping_) co_return;
  const auto& copies = change.note->is_of_records() ? change.registration.isr : change.registration.replicas;
  auto restored =
      co_await logs_.restore(pool_, change.id, change.note->topic, change.directory, change.config, copies.size() > 1);
  restore.result.emplace(std::move(restored));
  if (!restore.is_awaited && !is_stopping_) on_late_();
}

bool LogRestores::has_result() const {
  return std::ranges::any_of(restores_, [](const auto& entry) { return entry.second.result.has_value(); });
}

bool LogRestores::has_partition_that_leaves(const MetadataImage& image, NodeId self) const {
  return std::ranges::any_of(restores_, [&](const auto& entry) {
    const PartitionKey& key = entry.first;
    const PartitionRegistration* const partition = image.topics.find(key.topic_id, key.partition);
    return partition == nullptr || !contains(partition->replicas, self) ||
           !(image.topics.find(key.topic_id)->name == entry.second.topic);
  });
}

Task<void> LogRestores::stop() {
  is_stopping_ = true;
  return tasks_.close();
}

}  // namespace muir::server
