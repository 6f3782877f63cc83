#pragma once

#include "server/kraft/quorum/quorum_core.h"
#include "server/kraft/quorum/quorum_inbox.h"

namespace muir::server {

// Takes the requests and responses of other replicas, and stores the records and snapshots that they send.
// Owner: the MetadataQuorum.
class QuorumReplicas {
 public:
  explicit QuorumReplicas(QuorumCore& core) : core_(core) {}

  // Handles a request.  Returns when everything that the response promises is on the disk.
  Task<storage::QuorumResponse> receive(storage::QuorumRequest request);

  struct Fetched {
    storage::QuorumFetchResponse response;
    OwnedBytes records;  // Whole batches; empty if the response is an error, or there is nothing new.
    Offset log_start_offset;
  };
  // Serves a replica that follows this log.  Waits until `deadline` for records, or for a high watermark above
  // `known_high_watermark`.
  Task<Fetched> fetch(storage::QuorumFetchRequest request, Offset known_high_watermark, Instant deadline,
                      std::uint64_t bytes_max = MetadataLog::kReadBytesMax);

  // Returns the bytes of a snapshot from `position`, at most `bytes_max`, and its size.  Fails with missing_snapshot.
  Task<Result<MetadataLog::SnapshotPart>> read_snapshot(storage::OffsetAndEpoch id, std::uint64_t position,
                                                        std::uint64_t bytes_max) {
    co_return co_await core_.log->read_snapshot_part(id, position, bytes_max);
  }
  // A replica that follows this leader has asked for a part of a snapshot.
  void snapshot_requested(const storage::ReplicaKey& replica) {
    core_.state.snapshot_requested(replica, core_.clock.now());
  }

  // What became of the requests that went to the QuorumNetwork.
  void responded(storage::Answered request, storage::QuorumResponse response, OwnedBytes records = {}) {
    post(QuorumInbox::Response{request, std::move(response), std::move(records)});
  }
  void request_failed(NodeId to) { post(QuorumInbox::Failure{to}); }
  // The process of another replica has ended: nobody listens at its address.
  void process_ended(NodeId replica) { post(QuorumInbox::ProcessEnd{replica}); }
  // A part of a snapshot, or of a large response, has arrived: the time-outs begin again.
  void part_arrived(NodeId from) { core_.state.part_arrived(from, core_.clock.now()); }
  void snapshot_arrived(storage::OffsetAndEpoch id, OwnedBytes bytes) {
    post(QuorumInbox::Snapshot{id, std::move(bytes)});
  }
  void snapshot_failed(storage::OffsetAndEpoch id) { post(QuorumInbox::Snapshot{id, std::nullopt}); }

  // Waits until the log end, the high watermark or the leader changes, or until `deadline`.  Returns false if this
  // replica has ended.
  Task<bool> wait_for_progress(Instant deadline);

 private:
  friend class MetadataQuorum;  // Its loop takes the messages and carries out their actions.

  void post(QuorumInbox::Message message);
  void handle(QuorumInbox::Message message);
  Task<Result<void>> append_fetched();
  Task<Result<void>> install_snapshot();

  QuorumCore& core_;
  QuorumInbox inbox_;
  QuorumInbox::Reply* reply_ = nullptr;  // Of the request that is being handled.
  OwnedBytes fetched_;                   // The records of the response that is being handled.
  std::optional<QuorumInbox::Snapshot> arrived_;
};

}  // namespace muir::server
