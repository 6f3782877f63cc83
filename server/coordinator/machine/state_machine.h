#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/coordinator/machine/effects.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::server {

// A record as the log contains it.
struct ReplayedRecord {
  Offset offset;
  ProducerId producer_id = kNoProducerId;  // The producer of its transaction; -1 without one.
  ByteView key;
  std::optional<ByteView> value;
};

// The state of a coordinator for one partition of an internal topic.  Commands are methods of the derived class.  This
// interface is what the runtime needs of every machine.  Pure: it does no I/O and has no clock of its own.
//
//   decide(command) -> Effects    the machine's own methods
//   append                        done by the runtime; Effects::if_accepted follows unless the log refuses
//   replay(record)                the only way in which durable state changes, live and at load
//   stored()                      called when the records are committed, or will never be
//
// replay() of the whole log yields the durable part of the state.  The other part (sessions, timers, waiting requests)
// starts again with loaded().  Owner: its StateMachinePartition, on the partition's shard.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Applies a record to the durable state.  `is_live` is true if the machine itself has just decided the record: the
  // other part of its state is then up to date.  Returns false if the record cannot be read.  It is then skipped, as in
  // Kafka, and a warning is logged.
  virtual bool replay(const ReplayedRecord& record, bool is_live) = 0;

  // Called when a transaction that wrote to this partition has ended.
  virtual void replay_end_of_transaction(ProducerId producer, bool is_commit) = 0;

  // Called when the whole log has been replayed.  Commands come afterwards.
  virtual void loaded(Moment now, Effects& effects) = 0;

  // Does the work of loaded() for one of Effects::imported_ids.  The log may have refused some of its records.
  virtual void imported(std::string_view /*id*/, Moment /*now*/) {}

  // Called when this broker no longer leads the partition.  Fails all waiting requests.
  virtual void unloaded(Effects& effects) = 0;

  // Returns when tick() has something to do, or nullopt if it has nothing to do before another command.
  virtual std::optional<Instant> next_deadline() const = 0;
  virtual void tick(Moment now, Effects& effects) = 0;

  // Returns an estimate of the memory of a group that does not follow from its records, such as timers.
  virtual std::size_t unlogged_bytes(std::string_view /*group_id*/) const { return 0; }
};

}  // namespace muir::server
