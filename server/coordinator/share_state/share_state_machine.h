#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "server/coordinator/machine/state_machine.h"
#include "server/coordinator/share_state/share_state_command.h"
#include "server/coordinator/share_state/share_state_record.h"

namespace muir::server {

// The share coordinator of one partition of __share_group_state (KIP-932).  The state of a share partition is its last
// snapshot and the updates after it.  The topic is not compacted: the records before the oldest snapshot that is still
// needed are deleted, and old snapshots are written again so that this offset moves.
// Owner: a StateMachinePartition.
class ShareStateMachine final : public StateMachine {
 public:
  struct Settings {
    std::int32_t updates_per_snapshot = 500;
    std::chrono::milliseconds cold_snapshot_interval{300'000};
  };

  struct Entry {
    StoredShareState stored;
    std::int32_t leader_epoch_max = 0;  // Fences leaders.  An initialization resets only the epoch in `stored`.
    std::int32_t updates = 0;           // Since the snapshot.
    Offset snapshot_offset{0};

    bool operator==(const Entry&) const = default;
  };
  using Entries = std::map<SharePartitionKey, Entry>;
  using KeyFilter = std::function<bool(const SharePartitionKey&)>;

  // `exists` returns whether the cluster has the topic's partition.
  ShareStateMachine(Settings settings, KeyFilter exists) : settings_(settings), exists_(std::move(exists)) {}

  // Carries out an operation, as ShareStateClient describes it.  The result is valid once the records are committed.
  ShareStateResult execute(const ShareStateCommand& command, Moment now, Effects& effects) const;

  // Deletes the states whose keys match.
  void remove_if(const KeyFilter& matches, Effects& effects) const;

  // Returns the offset of the first record that loading needs.
  Offset first_needed_offset() const;

  const Entries& entries() const { return entries_; }

  // --- StateMachine.  tick() writes cold snapshots, and deletes the states of topics that no longer exist.
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void replay_end_of_transaction(ProducerId, bool) override {}
  void loaded(Moment now, Effects& effects) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return next_sweep_; }
  void tick(Moment now, Effects& effects) override;

 private:
  ShareStateResult validate(const ShareStateCommand& command, const Entry* entry) const;
  CoordinatorRecord record_of(const SharePartitionKey& key, const Entry& entry, ShareState update, Moment now) const;
  void replay_snapshot(const SharePartitionKey& key, StoredShareState snapshot, Offset offset);
  void replay_update(const SharePartitionKey& key, const StoredShareState& update, Offset offset);

  const Settings settings_;
  const KeyFilter exists_;
  Entries entries_;
  Offset end_offset_{0};
  std::optional<Instant> next_sweep_;
  std::optional<SharePartitionKey> sweep_position_;  // Set between the ticks of one sweep.
  bool has_new_records_ = false;                     // Since the last sweep began, cold snapshots not counted.
  bool sweep_writes_snapshots_ = false;
};

}  // namespace muir::server
