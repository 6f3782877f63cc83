#pragma once

#include <functional>

#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/state/deletions.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "storage/log/recovery/kept_logs.h"

namespace muir::server {

class LogManager;
class Pool;
class RemoteLogs;

// A kept log that lacks records.
struct KeptFetch {
  std::string path;
  std::string topic;    // The name of `source` when it lost them.
  PartitionKey source;  // The store has them under this partition.
};

// What kept logs need of the tiered storage.  Empty on a broker without it.
struct KeptStore {
  RemoteLogs* logs = nullptr;
  // Begins to copy those records, unless that is running, and waits until the deadline.  Returns whether it goes on.
  std::function<Task<bool>(KeptFetch fetch, Instant deadline)> fetch;
};

// Calls storage::add_fetched_segment() while no replica changes the kept log.
Task<Result<void>> fill_kept_log(HostedReplicas& replicas, Pool& pool, storage::Disk& disk, const KeptFetch& fetch,
                                 storage::OffsetRange offsets);

// Finds the kept logs of one note on this broker, and checks them.  Used on the shard of the ReplicaManager.
class KeptLogSurvey {
 public:
  // All of them outlive it.
  KeptLogSurvey(HostedReplicas& replicas, LogManager& logs, Pool& pool, const KeptStore& store,
                const DeletionNote& note)
      : replicas_(replicas), logs_(logs), pool_(pool), store_(store), note_(note) {}

  // Leaves out the fields about the broker.  See KeptLogsQuery for `prepares`.  Tiered records have until `deadline`.
  Task<std::vector<KeptLog>> run(bool prepares, Instant deadline);

 private:
  struct Found {
    KeptLog log;
    std::string path;
    storage::KeptMark mark;

    bool needs_store() const { return mark.is_tiered && !mark.lacking.empty(); }
  };

  Task<std::vector<Found>> find(bool prepares);
  std::optional<Found> read(const std::string& log_dir, PartitionId partition, bool prepares) const;
  Task<std::set<std::string>> fetch_tiered_records(const std::vector<Found>& all, Instant deadline);
  Task<Result<void>> compare_with_source(Partition& source, Found& found, bool prepares);
  Task<Result<void>> find_aborted(Partition& source, KeptLog& kept);
  PartitionKey source_of(const Found& found) const { return {note_.source_id, PartitionId{found.log.partition}}; }

  HostedReplicas& replicas_;
  LogManager& logs_;
  Pool& pool_;
  const KeptStore& store_;
  const DeletionNote& note_;
};

}  // namespace muir::server
