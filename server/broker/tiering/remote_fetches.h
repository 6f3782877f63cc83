#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "server/broker/tiering/awaited_result.h"
#include "server/broker/tiering/segment_reader.h"
#include "server/replica/partitions/replication_quota.h"

namespace muir::server {

// Limits how many requests use the store, how fast, and how long they wait.  A read outlives a fetch that has timed
// out, and the next fetch of the same records takes it over, so a slow store still makes progress.
// Owner: the Tiering, on the first shard.
class RemoteFetches {
 public:
  using FoundOffset = Result<std::optional<storage::TimestampedOffset>>;

  RemoteFetches(TieringContext& context, RemoteMetadata& metadata);

  // Returns no records after the wait, above the quota, and if the tenant has too many reads in progress.
  Task<Result<StoredRecords>> read(ReplicaView view, RemoteQuery query, RemoteWait wait);
  Task<FoundOffset> find(ReplicaView view, std::int64_t timestamp, LookupTime time);

  void apply_settings() { quota_.set_bytes_per_second(context_.settings.fetch_bytes_per_second); }

 private:
  // The partition, its leader epoch, and the query without its upper bound.
  using ReadKey = std::tuple<PartitionKey, Epoch, Offset, std::uint64_t, bool, bool>;

  struct RunningRead {
    AwaitedResult<Result<StoredRecords>> result;
    Instant began;
    AwaitedResult<bool> taken;  // Frees the records and the place among the running reads.
  };

  bool try_begin(const std::string& tenant);
  void end(const std::string& tenant);
  void forget(const ReadKey& key, RunningRead& read);
  Task<void> run_read(ReadKey key, std::shared_ptr<RunningRead> read, ReplicaView view, RemoteQuery query,
                      TransferOwner owner);
  Task<void> run_find(std::shared_ptr<AwaitedResult<FoundOffset>> result, ReplicaView view, std::int64_t timestamp,
                      TransferOwner owner);

  TieringContext& context_;
  SegmentReader reader_;
  ReplicationQuota quota_;
  std::map<ReadKey, std::shared_ptr<RunningRead>> reads_;
  std::map<std::string, std::size_t> running_by_tenant_;
};

}  // namespace muir::server
