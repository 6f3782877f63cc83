#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "server/coordinator/host/transaction_marker.h"
#include "server/coordinator/machine/state_machine.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/shard.h"
#include "storage/log/files/append_queue.h"
#include "wire/base/task.h"
#include "wire/codec/error_code.h"
#include "wire/record/batch.h"
#include "wire/record/compression.h"

namespace muir::server {

class MetadataLease;
class StateLedger;
class TenantCache;
struct CoordinatorMetrics;

// Settings for the writes of a coordinator.
struct LogWrites {
  std::chrono::milliseconds commit_timeout{5'000};  // offsets.commit.timeout.ms: limits the wait for the replicas.
  wire::Compression compression;                    // offsets.topic.compression.codec
};

// The transaction in which a command writes its records.  They are pending until its marker arrives.
struct InTransaction {
  ProducerIdAndEpoch producer;  // Without an id the records belong to no transaction.
  storage::TransactionChecks checks;
};

// Runs a StateMachine on one partition of an internal topic that this broker leads.  Loads it by replaying the log,
// then carries out commands one at a time:
//
//   decide -> append to the log -> replay the appended records -> call the replies that need no commit
//          -> wait until the records are committed -> notify the machine, call the other replies
//
// Only records that the log has accepted are replayed.  If it refuses them, the machine is told before the next
// command. The whole state is dropped when the leadership is lost.  A command without records ends when everything that
// it may have read is committed, so that no response contains data that a new leader may not have.
//
// Owner: its coordinator, on the partition's shard.  Limit: one command may write max.message.bytes of the topic, or
// several times that if its records need not be atomic.
class StateMachinePartition final : public std::enable_shared_from_this<StateMachinePartition>, private Timer {
 public:
  using Decide = std::function<void(Moment now, Effects& effects)>;
  using Read = std::function<void(const StateMachine&)>;
  using MakeMachine = std::function<std::unique_ptr<StateMachine>()>;
  // Called after loading, and after each command whose records were appended.  It may start work that reaches other
  // partitions or nodes.
  using OnChange = std::function<void(StateMachinePartition&)>;

  StateMachinePartition(Shard& shard, std::shared_ptr<Partition> partition, MakeMachine make_machine, LogWrites writes,
                        OnChange on_change = nullptr);
  ~StateMachinePartition() override;

  // Counts and limits the state of these tenants, which live until unload().  Called before load().
  void serve_tenants(const TenantCache& tenants);

  // Replays the whole log.  Commands fail with COORDINATOR_LOAD_IN_PROGRESS until it ends.  If the log cannot be read,
  // they fail with NOT_COORDINATOR until a later read succeeds.  `predecessor` ran on the partition and is unloading.
  Task<void> load(std::shared_ptr<StateMachinePartition> predecessor = nullptr);

  // Continues in `leader_epoch` of `partition`, if no other broker can have led it since the last one.  Otherwise
  // returns false, and the caller replaces this object.
  bool continue_in(const Partition& partition, Epoch leader_epoch);

  // Calls `decide`, writes its records and waits until they are committed.  Returns NONE or the error code for the
  // client, which is COORDINATOR_LOAD_IN_PROGRESS or NOT_COORDINATOR if `decide` was not called.
  // `key` is the group id or transactional id of a client's command.  POLICY_VIOLATION means that its tenant has no
  // room.
  Task<wire::ErrorCode> execute(Decide decide, InTransaction transaction = {}, std::string_view key = {});

  // Like execute(), for a command that changes nothing.  While too few replicas are in sync to commit the last records,
  // `read` gets a second machine that lacks them.  It may be called twice; then the second call counts.
  Task<wire::ErrorCode> read(Read read);

  // Writes the marker of a transaction, tells the machine, and waits until it is committed.  Fails as execute().
  Task<wire::ErrorCode> end_transaction(TransactionMarker marker);

  // Waits until each in-sync follower has fetched, at most `age_max` before this call, or until `lease` covers that
  // time.  Fails as a commit does.
  Task<wire::ErrorCode> confirm_leadership(std::chrono::milliseconds age_max = {}, MetadataLease* lease = nullptr);

  // Fails all waiting requests, and returns when no task of this object runs any more.  That may wait for replicas.
  Task<void> unload();

  // Sets the timer to the machine's deadline.  Called after a change of machine() that was no command.
  void rearm();

  bool is_active() const { return state_ == State::active; }
  bool is_loading() const { return state_ == State::loading; }
  bool has_failed() const { return state_ == State::failed; }
  Epoch leader_epoch() const { return leader_epoch_; }
  StateMachine& machine() { return *machine_; }

 private:
  enum class State { loading, active, failed, unloaded };

  void fired() override;
  Moment now() const;
  wire::ErrorCode refusal() const;
  Task<Result<void>> replay_log(StateMachine& machine, Offset end);
  Task<Result<OwnedBytes>> read_log(Offset from, Offset end);
  Result<Offset> replay_batches(StateMachine& machine, ByteView bytes);
  Result<void> replay_batch(StateMachine& machine, const wire::BatchView& batch);
  bool replay_record(StateMachine& machine, const ReplayedRecord& record, bool is_live);
  void replay_marker(StateMachine& machine, ProducerId producer, bool is_commit);
  bool is_stalled() const;
  Task<wire::ErrorCode> read_stalled(const Read& read);
  Task<wire::ErrorCode> await_commit();
  void tell_refusal(Effects& effects, wire::ErrorCode refusal);
  Task<wire::ErrorCode> decide_in_turn(const Decide& decide, Effects& effects, InTransaction transaction,
                                       std::string_view key);
  Task<wire::ErrorCode> mark_in_turn(TransactionMarker marker);
  Task<Result<void>> append(Effects& effects, const InTransaction& transaction);
  Task<Result<void>> append_batch(std::span<const CoordinatorRecord> records, Effects& effects,
                                  const InTransaction& transaction);
  void end_execution();
  Task<wire::ErrorCode> settle(Effects effects, wire::ErrorCode failure, std::string_view key);
  Task<void> run_timers();

  Shard& shard_;
  std::shared_ptr<Partition> partition_;
  const MakeMachine make_machine_;
  std::unique_ptr<StateMachine> machine_;
  std::unique_ptr<StateLedger> ledger_;  // Null without tenants.
  const LogWrites writes_;
  const OnChange on_change_;
  Epoch leader_epoch_;
  State state_ = State::loading;
  Offset loaded_end_{0};
  Offset appended_end_{0};                   // The machine has replayed the log up to here.
  std::unique_ptr<StateMachine> committed_;  // The second machine of read().  Null while the log commits.
  Offset committed_end_{0};                  // It has replayed the log up to here.
  bool is_loading_committed_ = false;
  Instant confirmed_at_ = Instant::min();  // When the followers last confirmed this leader for a link.
  std::size_t unreadable_ = 0;             // Records that the machine could not read.
  storage::AppendQueue turns_;
  TaskGroup timers_running_;
  std::size_t executing_ = 0;
  Completion<bool>* all_settled_ = nullptr;
  CoordinatorMetrics* const metrics_;  // Null if nothing is measured.
};

}  // namespace muir::server
