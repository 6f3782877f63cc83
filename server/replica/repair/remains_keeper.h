#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <string>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/repair/kept_log_survey.h"

namespace muir::server {

// Keeps a copy of the records that followers give up, as stray directories, and limits the space of those and of the
// kept logs of deletions.  Settings: muir.log.remains.*.
// Owner: the ReplicaManager.
class RemainsKeeper {
 public:
  // `logs` and `pool` outlive this object.
  RemainsKeeper(const BrokerConfig& config, LogManager& logs, Pool& pool);

  // Copies the records from `begin` on, as far as there is room, and warns.  Called on the partition's shard.
  Task<void> keep(const Partition& partition, storage::Log& source, Offset begin);

  // The rest is used on the manager's shard.

  // Gets each image before the partitions do.  `has_news` makes the next remove_expired() look at the disks.
  void follow(MetadataImagePtr image, bool has_news);
  // Removes the remains that have expired or have no room, and counts the others.  Called before keep(), and then
  // often.
  Task<void> remove_expired();
  // Returns whether the kept logs of this note stay for a minute.  That cannot be prolonged while their room is needed.
  Task<bool> hold(Uuid id);
  // Returns the notes that were ever held.  Their undelete may be committed at any later time.
  const std::set<Uuid>& prepared() const { return prepared_; }

  // Returns how much may be kept of the tenant with this prefix.  May be empty.
  std::function<std::optional<std::int64_t>(std::string_view prefix)> limit_of_tenant;
  KeptStore store;

 private:
  struct Entry {
    std::string path;
    std::string owner;
    Uuid id;
    std::int64_t bytes = 0;
    std::int64_t time_ms = 0;
    bool is_kept_log = false;
    bool is_of_records = false;
  };
  struct Hold {
    Instant until;
    bool is_room_needed = false;
  };

  Task<Result<void>> copy(const Partition& partition, storage::Log& log, const std::string& path, Offset& next,
                          std::int64_t limit_bytes);
  bool reserve(std::int64_t bytes, std::int64_t limit_bytes);
  std::vector<Entry> list(const std::string& log_dir) const;
  Task<std::vector<Entry>> remove_expired_in(std::string log_dir);
  Task<void> make_room(std::vector<Entry>& entries, std::int64_t bytes_max, const char* reason);

  const NodeId self_;
  const bool limits_kept_logs_;
  const std::chrono::milliseconds check_interval_;
  const std::int64_t bytes_max_;
  const std::int64_t age_max_ms_;
  LogManager& logs_;
  Pool& pool_;
  std::atomic<std::int64_t> used_bytes_{0};
  MetadataImagePtr image_;
  std::int64_t kept_bytes_ = 0;  // In the log directory that has the most.
  bool has_news_ = false;
  bool has_growing_logs_ = false;
  Instant checked_at_;
  Instant::duration check_time_{};
  std::map<Uuid, Hold> holds_;
  std::set<Uuid> prepared_;
  storage::AppendQueue removals_;
};

}  // namespace muir::server
