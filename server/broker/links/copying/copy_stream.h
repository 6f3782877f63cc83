#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "server/broker/links/copying/copy_session.h"
#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// Returns whether the source has held an election since the partition was bound.
bool has_newer_leader(const SourceLayout& layout, const CopiedPartition& copy);

// Copies partitions from one broker of the source, with one request at a time for all of them.  A request costs only
// the partitions that have changed.
// Owner: a CopyRouter.
class CopyStream {
 public:
  // Takes a partition that has left the stream.  It must not use the stream.
  using OnFailure = std::function<void(const CopiedPartitionPtr&, const LinkError&)>;

  // Either all topics of a stream have an id at the source, or none.
  CopyStream(CopyHost& host, SourceCluster& source, NodeId leader, bool has_ids, OnFailure on_failure);

  // Takes a partition that is bound to this leader.
  void add(CopiedPartitionPtr copy) { arrived_.push_back(std::move(copy)); }
  // Looks at a partition again before the next request, if the stream has it.
  void recheck(const PartitionKey& key);
  void wake() { pauses_.notify(); }
  const std::map<PartitionKey, CopiedPartitionPtr>& members() const { return session_.members(); }
  std::size_t size() const { return arrived_.size() + session_.members().size(); }

  // Runs until no partition is left, or the source is closed.  One task.
  Task<void> run();

 private:
  // A partition that is behind the source.
  struct Backlog {
    Instant next_probe{};
    int empty_probes = 0;
  };

  Task<void> admit_arrived();
  Task<void> update_session();
  Task<LinkResult<Received<wire::FetchResponse>>> send(const wire::FetchRequest& request);
  Task<void> fetch(std::int32_t bytes_max, std::chrono::milliseconds wait);
  void adapt_size(std::size_t received_bytes, std::int32_t bytes_max, Instant::duration took);
  Task<void> probe_stalled();
  Task<LinkResult<>> probe(CopiedPartition& copy);
  void note_response(const CopiedPartition& copy, bool has_records);
  void remove(const PartitionKey& key);
  void fail(const CopiedPartitionPtr& copy, const LinkError& error);

  CopyHost& host_;
  SourceCluster& source_;
  const NodeId leader_;
  const bool has_ids_;
  const OnFailure on_failure_;
  Wakeups pauses_{host_.shard};

  std::vector<CopiedPartitionPtr> arrived_;
  CopySession session_;
  std::set<PartitionKey> changed_;  // The session may not have their offset, or they wait for the followers here.
  std::map<PartitionKey, Backlog> behind_;
  const std::shared_ptr<Instant> confirmed_;  // See CopyProgress::fetched().

  std::int32_t fetch_bytes_ = CopyMemory::kFetchBytesMin;
  bool has_new_members_ = false;  // The next request does not wait, because a switch may need their offsets.
  bool was_full_ = false;         // The last response may have had no room for some partitions.
  int failures_ = 0;              // Each extends the time-out, so that a large batch gets through a slow network.
  Instant next_fetch_{};
  std::chrono::milliseconds recheck_pause_{0};
};

}  // namespace muir::server
