#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "server/broker/tiering/remote_metadata.h"
#include "storage/tiering/log_history.h"

namespace muir::server {

// A copy of the state of a replica, which the first shard can use.
struct ReplicaView {
  // Called on the shard of the partition.
  static ReplicaView of(const Partition& partition);

  storage::RemotePartition partition;
  storage::LogHistory history;
  storage::LogConfig config;
  std::shared_ptr<const storage::LogCipher> cipher;
  Epoch leader_epoch;
  bool is_leader = false;
  const void* log = nullptr;  // With `truncations`, it tells whether `history` is still that of the replica.
  std::uint64_t truncations = 0;

  // Only TieredReplica::update() sets these.
  Offset uploaded_end{0};
  Offset seen_end{0};  // The segments between these two wait for StoreWatch::free_segments().
  Offset freeable_end{0};
  storage::UploadBacklog backlog;
  std::optional<std::uint32_t> next_upload_bytes;
  std::int64_t upload_wait_ms = 0;
};

// The background work for one replica of a tiered topic on this broker.
// Owner: the Tiering and its tasks.  Used on the first shard, except `is_leader`.
struct TieredReplica {
  explicit TieredReplica(storage::RemotePartition id) : partition(std::move(id)) {}

  // Tells the log how far the store has its records, and returns its state.  Returns nothing if the replica or its
  // metadata is not available.  Counting the remote bytes visits every segment.
  Task<std::optional<ReplicaView>> update(TieringContext& context, const RemoteMetadata& metadata, bool counts_bytes);

  // Updates `kept_start`.  Called in each round.
  void follow_removals(const TieringContext& context, const ReplicaView& view);

  const storage::RemotePartition partition;
  std::atomic<bool> is_leader{false};  // An upload is cancelled without it.
  bool is_updating = false;
  bool is_uploading = false;
  bool is_expiring = false;
  bool is_freeing = false;
  bool lacks_objects = false;
  std::optional<Instant> awaits_list_since;  // See Tiering::may_free().
  bool repeats_upload = false;               // The last one has failed.  Its tenant has paid for that one.
  Uuid running_upload;
  TieringLevels levels;
  // Records from here on may have been removed under a note, so their segments stay.  Nothing if there is no note.
  std::optional<Offset> kept_start;
  std::map<std::int64_t, Offset> log_starts;  // By the time at which this broker first saw them.
};

}  // namespace muir::server
