#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "server/kraft/quorum/log/metadata_log.h"
#include "server/kraft/quorum/quorum_network.h"
#include "storage/raft/quorum_state.h"
#include "wire/base/clock.h"

namespace muir::server {

struct BrokerConfig;

struct QuorumParams {
  MetadataLog::Params log;
  storage::QuorumConfig quorum;

  // `metadata_directory_id`: the id of metadata.log.dir, by which the quorum knows this voter.
  static QuorumParams from(const BrokerConfig& config, const Uuid& metadata_directory_id);
};

// What a controller that is to become a voter has responded to ApiVersions.
struct ProbedVoter {
  std::string failure;                        // Why there is no response.  Empty: there is one.
  storage::KRaftVersionRange kraft_versions;  // 0 to 0 if it names none.
};
using VoterProbe = std::function<Task<ProbedVoter>(storage::Endpoint)>;

// How a MetadataQuorum reaches the rest of its node.  Set before run().
struct QuorumHooks {
  // Asks for a call of poll() at the next turn of the event loop, so that the appends of a turn are written together.
  std::function<void()> wake = [] {};
  QuorumNetwork* network = nullptr;  // Not needed by the only voter.  Outlives the quorum.
  VoterProbe probe_voter;
  std::function<void()> leader_changed = [] {};
  // Called after each event that may have changed this replica's role, vote or voters.
  std::function<void(const storage::QuorumState&)> state_changed = [](const storage::QuorumState&) {};
  // Another replica breaks the protocol, or committed records are lost.
  std::function<void(const std::string& what)> report_violation = [](const std::string&) {};
  // The disk is full and changes are rejected, or it has room again.
  std::function<void(bool has_room)> room_changed = [](bool) {};
  // Gets the kraft.version of the log each time the high watermark advances.
  std::function<void(std::int16_t)> version_committed = [](std::int16_t) {};
  // Checks committed records before the listeners get them.  Its error ends run().
  std::function<Result<void>(std::span<const ByteView>)> check_records = [](std::span<const ByteView>) { return ok(); };
};

// The state that the parts of a MetadataQuorum share.  Owner: the MetadataQuorum.
struct QuorumCore {
  void enqueue(storage::Actions more);
  Task<Result<void>> sync();
  Task<Result<void>> sync_if_there_is_room();
  void note_room(bool has_room);
  Result<void> learn_voters(const ReadBatch& batch);
  // Returns the leader, if it is known and has not resigned.
  std::optional<NodeId> leader_id() const;

  const std::unique_ptr<MetadataLog> log;
  const QuorumParams params;
  const Clock& clock;
  storage::QuorumState state{params.quorum, log->found_election(), log->found_log(), log->found_voters()};
  QuorumHooks hooks;
  std::deque<storage::Action> actions;
  Offset next_offset = log->end_offset();  // The end of the log, including queued batches.
  Offset high_watermark{0};
  std::optional<Epoch> leader_epoch;  // Set while this replica may append.
  Offset epoch_start;
  std::uint64_t bytes_since_snapshot = log->found_bytes_after_snapshot();
  bool has_no_room = false;  // As `room_changed` was told last.
  Instant no_room_at;
  bool has_failed = false;
  bool is_stopping = false;
};

}  // namespace muir::server
