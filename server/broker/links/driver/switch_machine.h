#pragma once

#include "server/broker/links/driver/switch_facts.h"
#include "server/broker/links/driver/switch_note.h"
#include "wire/base/backoff.h"

namespace muir::server {

// The work that a SwitchMachine asks for.  Each task can be repeated, and updates the facts that it is about.
enum class SwitchTask : std::uint8_t {
  nothing,
  connect,
  mirror,
  read_ends,
  survey,
  read_producer_id,
  prove_clients,
  rehearse_import,
  list_members,
  read_state,
  check_conflicts,
  record,
  seal,
  raise,
  import_groups,
  import_transactions,
  release,
  write_markers,
  await_brokers,
  take_back,
  wipe,
  truncate
};
BOOST_DESCRIBE_ENUM(SwitchTask, nothing, connect, mirror, read_ends, survey, read_producer_id, prove_clients,
                    rehearse_import, list_members, read_state, check_conflicts, record, seal, raise, import_groups,
                    import_transactions, release, write_markers, await_brokers, take_back, wipe, truncate)

struct SwitchAction {
  std::string_view stage;  // For the operator.
  SwitchTask task = SwitchTask::nothing;
  std::chrono::milliseconds pause{0};  // Before the task.  Before `nothing`, the report of a proxy ends it.
  LinkChange change;                   // For `record`.
};

// Decides the steps of a switch, a failover, a drill and a reversal (ADR 132).  It begins at the recorded phase of a
// link, and ends at the next one from which another broker could continue.  Before the commit it changes nothing that a
// cancellation would have to undo.  Pure.  Owner: a LinkSwitch.
class SwitchMachine {
 public:
  // Returns whether the phase is one of this machine.
  static bool runs_in(LinkPhase phase) {
    return phase == LinkPhase::reversing || (phase >= LinkPhase::watching && phase <= LinkPhase::promoting);
  }

  // `facts` outlives this object.
  explicit SwitchMachine(const SwitchFacts& facts);

  // Returns nothing at the end.  finish() follows with the outcome of the task.
  std::optional<SwitchAction> next() const;
  void finish(LinkResult<> outcome);

  const LinkRecord& link() const { return link_; }           // In the phase that the tasks belong to.
  const std::string& obstacle() const { return obstacle_; }  // The last failure in the present round.

 private:
  struct Step {
    SwitchTask task;
    LinkResult<> (SwitchMachine::*judge)() = nullptr;  // Called if the task has succeeded.
    std::optional<LinkChange> (SwitchMachine::*change)() const = nullptr;
    std::chrono::milliseconds patience{0};  // For so long, only this step is repeated.
  };
  // Steps that are repeated together, until the patience ends.
  struct Round {
    std::string_view stage;
    std::chrono::milliseconds patience;
    std::vector<Step> steps;
    std::chrono::milliseconds delay{0};
  };

  std::vector<Round> switch_rounds() const;
  Round promotion_round() const;
  Round return_round() const;
  void begin_round(std::size_t round);
  void cancel(std::string reason);

  LinkResult<> has_same_proxies();
  LinkResult<> are_proxies_ready();
  LinkResult<> keep_first_ends();
  LinkResult<> are_copies_complete();
  LinkResult<> is_state_followed();
  LinkResult<> do_clients_work();
  LinkResult<> are_members_forwarded();
  LinkResult<> enter_hold();
  LinkResult<> are_writes_forwarded();
  LinkResult<> is_state_still();
  LinkResult<> are_ends_still();
  LinkResult<> are_copies_still();

  std::optional<LinkChange> hold() const;
  std::optional<LinkChange> thaw() const;
  std::optional<LinkChange> freeze() const;
  std::optional<LinkChange> commit() const;
  std::optional<LinkChange> advance() const;

  const SwitchFacts& facts_;
  LinkRecord link_;
  SwitchNote note_;
  const ConfigMap proxies_;  // The proxies that were registered at the beginning.
  std::vector<Round> rounds_;
  std::size_t round_ = 0;
  std::size_t step_ = 0;
  Instant deadline_;
  Instant step_began_;
  Instant held_at_;
  Backoff backoff_{std::chrono::milliseconds{10}, std::chrono::milliseconds{200}};
  std::chrono::milliseconds pause_{0};
  std::string obstacle_;
  std::optional<std::string> cancellation_;
  std::optional<CopyEnds> watched_from_;
  std::optional<CopyEnds> held_from_;
  CopyEnds drained_;  // The ends that the copies have reached in this attempt to drain.
};

}  // namespace muir::server
