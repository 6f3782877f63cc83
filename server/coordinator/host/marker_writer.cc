#include "server/coordinator/host/marker_writer.h"

#include "server/errors/to_wire.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The sender of a marker knows partitions and their leaders, not groups and their coordinators.
ErrorCode as_partition_error(ErrorCode error) {
  const bool is_of_coordinator = error == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
                                 error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
                                 error == ErrorCode::NOT_COORDINATOR;
  return is_of_coordinator ? ErrorCode::NOT_LEADER_OR_FOLLOWER : error;
}

}  // namespace

Task<void> MarkerWriter::write(std::vector<MarkerWrite*> writes) const {
  constexpr std::size_t kMarkerMicroseconds = 8;
  TaskGroup writing;
  TurnBudget budget;
  for (MarkerWrite* const write : writes) {
    if (budget.is_spent(kMarkerMicroseconds)) co_await budget.next();
    writing.spawn("write a marker", write_one(*write));
  }
  co_await writing.close();
}

Task<void> MarkerWriter::write_one(MarkerWrite& write) const {
  const auto there = [this, &write] { return write_at_home(write); };
  write.error = co_await call(replicas_.home_of(write.key), there);
}

Task<ErrorCode> MarkerWriter::write_at_home(const MarkerWrite& write) const {
  const auto partition = replicas_.at_home_of(write.key).get(write.key);
  if (!partition) co_return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;  // As in Kafka, also if it is on other brokers.
  if (write.is_offsets_topic) {
    const ErrorCode error = co_await groups_.end_transaction(write.key, write.marker);
    co_return as_partition_error(error);
  }
  if (write.needs_open_transaction && (*partition)->state().is_leader()) {
    const auto* const producer = (*partition)->log().producers().find(write.marker.producer.id);
    if (producer == nullptr || !producer->current_txn_first_offset) co_return ErrorCode::NONE;
  }
  const Clock& clock = Shard::current()->clock();
  const auto appended = co_await append_marker(**partition, write.marker, clock.wall_ms());
  if (appended.error) co_return to_wire(appended.error);
  const auto committed = co_await (*partition)
                             ->appender()
                             .await_committed(appended.end_offset(), appended.leader_epoch, clock.now() + timeout_);
  co_return committed ? ErrorCode::NONE : to_wire(committed.error());
}

}  // namespace muir::server
