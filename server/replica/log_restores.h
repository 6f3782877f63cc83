#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <optional>
#include <unordered_map>

#include "server/metadata/image/metadata_image.h"
#include "server/replica/replica_change.h"
#include "storage/log/files/append_queue.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Opens the kept logs that an undelete returns.  That can read all their records, so new metadata waits only for those
// that are ready soon.
// Owner: the ReplicaManager.
class LogRestores {
 public:
  using Restored = Result<std::optional<OpenedLog>>;  // As of LogManager::restore().

  static constexpr std::chrono::seconds kPatience{1};

  // `on_late` is called for each log that is ready after take() has stopped waiting for it.
  LogRestores(LogManager& logs, Pool& pool, std::function<void()> on_late)
      : logs_(logs), pool_(pool), on_late_(std::move(on_late)) {}

  bool has(const PartitionKey& key) const { return restores_.contains(key); }
  bool has_result() const;  // Some log is ready to be taken.

  // The first call for a partition begins the work, and waits until `deadline`.  Returns nothing while it goes on.
  Task<std::optional<Restored>> take(const ReplicaChange& change, Instant deadline);

  // Returns whether `image` deletes or moves a partition whose log has not been taken.
  bool has_partition_that_leaves(const MetadataImage& image, NodeId self) const;

  Task<void> wait_for_all() { return tasks_.close(); }
  // Waits only for those that have begun.  The next start finds the others.
  Task<void> stop();

 private:
  struct Restore {
    StoredTopic topic;
    bool is_awaited = true;
    std::optional<Restored> result{};
  };

  Task<void> run(ReplicaChange change, Restore& restore);

  LogManager& logs_;
  Pool& pool_;
  const std::function<void()> on_late_;
  std::unordered_map<PartitionKey, Restore> restores_;
  std::array<storage::AppendQueue, 4> lanes_;  // Other work gets threads of the pool too.
  std::size_t begun_ = 0;
  bool is_stopping_ = false;
  TaskGroup tasks_;
};

}  // namespace muir::server
