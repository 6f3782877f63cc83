#include "compat-tests/faults/simulation/workloads/share_history.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

void ShareHistory::add_record(std::int32_t partition, std::int64_t offset, const std::string& value) {
  const RecordState& record = partitions_[partition].records.try_emplace(offset, RecordState{value}).first->second;
  if (record.value == value) return;
  violation("changed record",
            fmt::format("share partition={} offset={} first={} second={}", partition, offset, record.value, value));
}

void ShareHistory::add_delivery(const ShareDelivery& delivery) {
  const std::string details = fmt::format("partition={} offset={} count={} broker={}", delivery.partition,
                                          delivery.offset, delivery.count, delivery.broker);
  note("Acquired share record " + details);
  if (delivery.count < 1 || delivery.count > delivery_count_limit_) violation("wrong delivery count", details);
  RecordState& record = record_of(delivery);
  ++record.deliveries;
  ++deliveries_;
  // Another broker may be a former leader, which does not know that the record is finished.
  if (record.finished_by == delivery.broker) check_unfinished(delivery);
}

void ShareHistory::add_acknowledgement(const ShareDelivery& delivery) {
  if (delivery.finishes()) record_of(delivery).may_be_finished = true;
}

void ShareHistory::add_confirmation(const ShareDelivery& delivery) {
  // A former leader cannot store an outcome, and needs longer than this to become the leader again.
  constexpr std::chrono::milliseconds kSameLeadershipMax{200};
  const auto now = std::chrono::steady_clock::now();
  if (delivery.outcome == ShareOutcome::renew) return;
  if (now - delivery.requested_at < kSameLeadershipMax) check_unfinished(delivery);
  RecordState& record = record_of(delivery);
  if (!delivery.finishes() || record.finished_at) return;
  note(fmt::format("Finished share record partition={} offset={}", delivery.partition, delivery.offset));
  record.finished_at = now;
  record.finished_by = delivery.broker;
}

void ShareHistory::check_unfinished(const ShareDelivery& delivery) {
  const RecordState& record = record_of(delivery);
  if (!record.finished_at || *record.finished_at >= delivery.requested_at) return;
  violation("finished record delivered again",
            fmt::format("share partition={} offset={} confirmed_by={} delivered_by={}", delivery.partition,
                        delivery.offset, record.finished_by, delivery.broker));
}

void ShareHistory::check_complete(bool begins_at_latest) const {
  for (const auto& [index, partition] : partitions_) {
    bool has_begun = !begins_at_latest;
    for (const auto& [offset, record] : partition.records) {
      has_begun = has_begun || record.deliveries > 0;
      const bool may_be_archived = record.deliveries + partition.lost_fetches >= delivery_count_limit_;
      if (!has_begun || record.may_be_finished || may_be_archived) continue;
      violation("share group skipped a record",
                fmt::format("partition={} offset={} deliveries={}", index, offset, record.deliveries));
    }
  }
}

}  // namespace muir::simulation
