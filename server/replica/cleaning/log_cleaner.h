#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "server/config/broker_config.h"
#include "server/replica/cleaning/cleaner_checkpoints.h"
#include "server/replica/cleaning/cleaning_queue.h"
#include "server/replica/cleaning/due_partitions.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/runtime/pool.h"
#include "server/tenancy/quota/cleaner_turns.h"
#include "storage/log/compaction/cleaner_plan.h"
#include "storage/log/compaction/cleaner_throttle.h"
#include "storage/log/compaction/cleaning_round.h"

namespace muir::server {

// Keeps the logs with cleanup.policy=compact compact: again and again the filthiest of them is cleaned, by as many
// rounds at a time as log.cleaner.threads says (Kafka's LogCleaner and LogCleanerManager).
//
// What is read and written is so on the pool, in slices; the logs are asked, and given what was made, at home.  A log
// that cannot be cleaned is left alone until the next start, and everybody is told by one line.
//
// Owner: the ReplicaManager; used on its shard.  Settings: log.cleaner.*, all of which may change meanwhile.
class LogCleaner {
 public:
  // Everything passed outlives it.
  LogCleaner(Shard& shard, HostedReplicas& replicas, LogManager& logs, Pool& pool,
             std::shared_ptr<const BrokerConfig> config);

  void serve_tenants(const TenantCache& tenants) { turns_.serve_tenants(tenants); }

  // Begins: reads the checkpoints first.
  void start();
  void set_broker_config(std::shared_ptr<const BrokerConfig> config);
  // Ends what is under way at its next slice, and begins nothing more.
  Task<void> stop();

  // Cleans the filthiest log; false when none is worth it, or it could not be cleaned now.
  Task<bool> clean_filthiest();
  // Removes the records of one log that a record below `end` has replaced, and the files that had them.  It ignores
  // the dirty ratio and the delays of the log.  Returns false if that is not complete yet.
  Task<bool> compact_now(PartitionKey key, Offset end);
  // Removes old segments of compacted logs: those that cleanup.policy=compact,delete lets go, or DeleteRecords.
  Task<void> delete_old_segments();
  // Removes a log from the checkpoint of `dir`.  It is then cleaned from its start again.
  Task<void> drop_checkpoint(std::string dir, storage::PartitionName name);
  // Does the same in the background for the logs that were in these directories.
  void logs_deleted(std::vector<std::string> log_directories);

  // Returns how often a compacted log was examined for cleaning.
  std::uint64_t visits() const { return visits_; }

 private:
  // A log that could not be cleaned.  Damage may be repaired, so it is tried again after a pause that doubles.
  struct Uncleanable {
    std::string dir;
    std::uint64_t bytes = 0;
    Instant::duration pause{};
    Instant retry_at = Instant::max();
  };

  struct Candidate {
    PartitionKey key;
    std::string dir;
    storage::PartitionName name;
    storage::CleanableLog log;
    std::optional<Offset> truncated_to;
    storage::CleanableOffsets offsets;
    storage::Dirtiness dirt;
    std::int64_t delay_ms = 0;
  };

  static Task<std::vector<Candidate>> candidates_at_home(DuePartitions& due, std::int64_t soon_ms);
  static Candidate candidate_of(Partition& partition);
  static Task<Result<Candidate>> close_segments_at_home(Partition& partition, Offset end);
  Task<std::vector<Candidate>> collect();
  std::int64_t soon_ms() const;
  void examine_again(const PartitionKey& key, std::int64_t wall_ms = DuePartitions::kNextRound);
  Task<void> examine_due_logs(std::unordered_map<PartitionKey, Candidate>& examined);
  Task<std::optional<Candidate>> choose();
  Task<void> judge(Candidate& candidate);
  Task<void> load_checkpoints();
  Task<void> write_checkpoints();
  Task<void> run(std::size_t thread);
  Task<void> drop_deleted(std::vector<std::string> log_directories);
  Task<bool> sleep(std::chrono::milliseconds time);
  void wake();
  Task<bool> clean(Candidate candidate);
  Task<Result<void>> carry_out(storage::CleaningRound& round, const Candidate& candidate);
  void publish_uncleanable() const;
  void give_up(const Candidate& candidate, const Error& error);
  storage::CleanerResources resources() const;

  Shard& shard_;
  HostedReplicas& replicas_;
  LogManager& logs_;
  Pool& pool_;
  std::shared_ptr<const BrokerConfig> config_;
  std::set<Sleep*> sleeping_;  // Between rounds, or as the throttle says.  New settings wake them.
  TaskGroup tasks_;
  storage::CleanerThrottle throttle_;
  CleanerTurns turns_;
  CleaningQueue queue_;
  CleanerCheckpoints checkpoints_;
  std::size_t unwritten_rounds_ = 0;  // Counts the rounds since the checkpoints were last written.
  storage::AppendQueue choosing_;     // One at a time, so that two do not take the same log.
  storage::AppendQueue writing_;      // Keeps an older checkpoint from replacing a newer one.
  std::map<std::string, std::set<storage::PartitionName>> hosted_;  // The compacted logs that were seen, by directory.
  std::vector<DuePartitions> due_for_cleaning_;   // By shard; used by the holder of the turn of choosing_.
  std::vector<DuePartitions> due_for_retention_;  // By shard, touched there.
  std::uint64_t visits_ = 0;
  std::unordered_set<PartitionKey> in_progress_;
  std::unordered_map<PartitionKey, Uncleanable> uncleanable_;
  std::size_t threads_ = 0;
  bool is_loaded_ = false;
  bool is_stopping_ = false;
};

}  // namespace muir::server
