#pragma once

#include "server/broker/tiering/tiered_replica.h"

namespace muir::server {

// Gives a follower the leader epochs and producers of the records that its leader has only in the store.
// Owner: the Tiering, on the first shard.
class FollowerRebuilder {
 public:
  FollowerRebuilder(TieringContext& context, RemoteMetadata& metadata, const NodeDialer& dialer);

  // Makes one attempt.  After a failure it logs the cause and pauses.
  Task<void> rebuild(ReplicaView view, Offset leader_log_start);

  // See RemoteLogs.
  Task<Result<OwnedBytes>> first_producers(ReplicaView view);

  // Fails the requests to other brokers, also later ones.
  void close() { leaders_.close(); }

 private:
  template <class T>
  using Outcome = BasicResult<T, std::string>;

  // Returns nothing if the leader has changed since the view was taken.
  std::optional<NamedPartition> leader_of(const ReplicaView& view) const;
  Task<Outcome<Offset>> first_offset_to_copy(const ReplicaView& view);
  Task<Outcome<storage::RemoteSegment>> segment_before(const ReplicaView& view, Offset offset);
  Task<Outcome<Offset>> attempt(const ReplicaView& view, Offset leader_log_start);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  InternalClient leaders_;
  Pool pool_;
};

}  // namespace muir::server
