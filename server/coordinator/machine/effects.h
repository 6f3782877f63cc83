#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/runtime/metrics/coordinator_event.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// A record of an internal topic: a typed key, and a typed value or a tombstone.
struct CoordinatorRecord {
  OwnedBytes key;
  std::optional<OwnedBytes> value;

  bool operator==(const CoordinatorRecord&) const = default;
};

// The time of an event: `instant` for time-outs, `wall_ms` for records.
struct Moment {
  Instant instant;
  std::int64_t wall_ms = 0;
  std::int64_t doubted_ms = 0;  // By how much `wall_ms` may be ahead.

  std::int64_t expiry_ms() const { return wall_ms - doubted_ms; }  // See Clock::expiry_ms().
};

// The effects that a state machine requests after one command or one timer.  Records are appended unchanged, in one
// batch unless `is_atomic` is false.  Replies are sent after the machine has finished, never while it runs.
struct Effects {
  // Called once.  `failure` is empty if the records are committed, else it is the error code for the client.  If the
  // log refuses the records, no other command runs before this call, and the records that it adds are refused too.
  using Stored = std::function<void(std::optional<wire::ErrorCode> failure, Moment now, Effects& effects)>;

  std::vector<CoordinatorRecord> records;
  bool is_atomic = true;
  // The command writes nothing, and its result would harm the client if another broker were the coordinator by now.
  bool needs_confirmed_leader = false;
  Stored stored;
  std::vector<std::function<void()>> answers;
  // Changes of memory that belong to the records.  They are dropped if the log refuses those.  They may add replies.
  std::vector<std::function<void(Effects&)>> if_accepted;

  // --- the limit for the state of a tenant
  // Set by the runtime if there are tenants.  Returns whether the command's group may have so many bytes more.
  std::function<bool(std::size_t bytes)> has_room;
  // Set likewise.  Returns the prefixes of the tenants for which a timer should remove what is idle.
  std::function<std::vector<std::string>()> nearly_full_prefixes;
  bool is_over_limit = false;  // Set by reserve().  The runtime then fails the command.
  bool only_converts = false;  // The records replace a group by one of another type, and are admitted at any limit.
  std::string expired_group;   // The group of the timer that tick() has handled.

  // The groups or transactional ids whose records come from another cluster.  If there are any, the records are
  // admitted at any limit and replayed as at a load, and StateMachine::imported() follows.
  std::vector<std::string> imported_ids;

  // For the metrics.  A command has events of one kind, which count only if the log accepts its records.
  CoordinatorEvent event{};
  std::size_t event_count = 0;

  void count(CoordinatorEvent kind) {
    event = kind;
    ++event_count;
  }

  // Called before a command adds memory that is in no record.  After false the command must change nothing.
  bool reserve(std::size_t bytes) {
    is_over_limit = bytes > 0 && has_room && !has_room(bytes);
    return !is_over_limit;
  }

  // Makes the changes of `if_accepted`.  The runtime calls it before it replays the first record, or if there is none.
  void accept() {
    for (const auto& change : std::exchange(if_accepted, {})) change(*this);
  }

  // Calls `reply` with `result` when the machine has finished.
  template <class Reply, class Result>
  void answer(Reply reply, Result result) {
    if (!reply) return;
    answers.push_back([reply = std::move(reply), result = std::move(result)]() mutable { reply(std::move(result)); });
  }
};

}  // namespace muir::server
