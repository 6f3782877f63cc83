#include "server/broker/links/import/transaction_plan.h"

#include <algorithm>

#include "server/coordinator/transaction/transaction_machine.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/metadata/state/internal_topics.h"

namespace muir::server {
namespace {

constexpr std::int16_t kLastProducerEpoch = TransactionMetadata::kFencingEpoch;

std::int16_t as_producer_epoch(std::int64_t epoch) {
  return static_cast<std::int16_t>(std::clamp<std::int64_t>(epoch, 0, kLastProducerEpoch));
}

ProducerIdAndEpoch writer_of(const CopyIndex::Trace& trace) {
  return {ProducerId{trace.producer->id}, as_producer_epoch(trace.producer->epoch)};
}

bool has_offsets(const PartitionSet& partitions) {
  return std::ranges::any_of(partitions, [](const TopicPartition& one) { return one.topic == kOffsetsTopic.name; });
}

// The coordinator completes this record at once, and replaces its exhausted producer id.  A higher epoch would not be
// safe: the producer may have reached it at the source, in a transaction of which nothing was copied.
TransactionMetadata as_interrupted(TransactionMetadata metadata) {
  metadata.producer = {metadata.next_producer().id, kLastProducerEpoch};
  metadata.previous_producer_id = metadata.producer.id;
  metadata.next_producer_id = kNoProducerId;
  metadata.state = TransactionState::prepare_abort;
  metadata.client_version = TransactionVersion::v2;
  return metadata;
}

}  // namespace

ImportEntry PlannedTransaction::to_entry() const {
  return {.id = id,
          .records = {transaction_record(id, metadata, TransactionVersion::v0)},
          .interrupted_epoch = interrupted_epoch};
}

void TransactionPlan::add(const std::string& id, const TransactionMetadata& source, bool is_incomplete) {
  const ProducerIdAndEpoch next = source.is_prepared() ? source.next_producer() : source.producer;
  const bool is_valid = is_valid_transactional_id(id) && source.producer.id.value >= 0 && source.producer.epoch >= 0 &&
                        source.next_producer_id >= kNoProducerId && source.state <= TransactionState::complete_abort;
  if (!is_valid || by_producer_.contains(source.producer.id.value)) return;
  PlannedTransaction& planned = by_producer_[source.producer.id.value];
  planned.id = id;
  planned.source = planned.metadata = source;
  planned.metadata.partitions.clear();
  std::int16_t epoch = next.epoch;
  for (const CopyIndex::Trace& trace : copies_.traces_of(next.id.value)) {
    epoch = std::max(epoch, writer_of(trace).epoch);
    planned.coordinator_epoch = std::max(planned.coordinator_epoch, trace.producer->coordinator_epoch);
  }
  // A partition would refuse the markers of this producer for ever.
  const bool is_fenced = epoch > next.epoch || planned.coordinator_epoch > rules_.coordinator_epoch_max;
  if (rules_.is_failover || is_fenced || (planned.stays_open() && is_incomplete)) {
    planned.interrupted_epoch = epoch;
    planned.metadata = as_interrupted(planned.metadata);
  }
  if (planned.stays_open()) planned.metadata.partitions = partitions_here(source.partitions);
  add_markers(planned, source.producer.id);
  if (source.previous_producer_id != kNoProducerId)
    successors_.emplace(source.previous_producer_id.value, source.producer.id.value);
}

void TransactionPlan::add_unknown_producers() {
  const auto is_open = [](const CopyIndex::Trace& trace) { return trace.producer->open_from >= 0; };
  for (const auto& [id, traces] : copies_.traces()) {
    if (by_producer_.contains(id) || std::ranges::none_of(traces, is_open)) continue;
    const auto successor = successors_.find(id);
    PlannedTransaction& planned = by_producer_[successor != successors_.end() ? successor->second : id];
    if (planned.id.empty()) planned.source.producer.id = ProducerId{id};
    add_markers(planned, ProducerId{id});
  }
}

const PlannedTransaction* TransactionPlan::find(ProducerId id) const {
  if (const auto found = by_producer_.find(id.value); found != by_producer_.end()) return &found->second;
  const auto successor = successors_.find(id.value);
  return successor == successors_.end() ? nullptr : &by_producer_.at(successor->second);
}

// AddOffsetsToTxn stores only a partition.  The group is unknown until TxnOffsetCommit, and may be in any one here.
PartitionSet TransactionPlan::partitions_here(const PartitionSet& source) const {
  PartitionSet here;
  for (const TopicPartition& partition : source) {
    if (copies_.find(partition.topic, partition.index) != nullptr) here.insert(partition);
  }
  const std::int32_t count = has_offsets(source) ? rules_.offsets_partitions : 0;
  for (std::int32_t index = 0; index < count; ++index) here.insert({kOffsetsTopic.name, index});
  return here;
}

// Returns whether the epochs prove that `source` has the outcome of the transaction that `writer` has written in.  Only
// version 2 gives each transaction an epoch of its own.  A record of version 2 can also be the abort of an older
// client's last transaction, so only commits are proven.
bool TransactionPlan::is_decided(const TransactionMetadata& source, ProducerIdAndEpoch writer) {
  if (!source.is_commit() || source.client_version != TransactionVersion::v2) return false;
  if (writer.id == source.producer.id) return writer.epoch + 1 == source.producer.epoch;
  return writer.id == source.previous_producer_id && writer.epoch + 1 == kLastProducerEpoch;
}

// In a switch the table and the copies show the same moment.
TransactionFate TransactionPlan::fate_in(const PlannedTransaction& planned, const CopyIndex::Trace& trace) const {
  const TransactionMetadata& source = planned.source;
  if (is_decided(source, writer_of(trace))) return TransactionFate::committed;
  const bool is_included = !rules_.is_failover && trace.producer->id == source.producer.id.value &&
                           source.partitions.contains({copies_.topic_of(*trace.copy), trace.copy->partition});
  if (is_included && planned.stays_open()) return TransactionFate::open;
  return is_included && source.state == TransactionState::prepare_commit ? TransactionFate::committed
                                                                         : TransactionFate::aborted;
}

TransactionFate TransactionPlan::fate_of_offsets(ProducerIdAndEpoch producer) const {
  const PlannedTransaction* const planned = find(producer.id);
  if (planned == nullptr) return TransactionFate::aborted;
  const TransactionMetadata& source = planned->source;
  if (is_decided(source, producer)) return TransactionFate::committed;
  if (rules_.is_failover || producer.id != source.producer.id) return TransactionFate::aborted;
  // A description does not tell the version, so a commit may have raised the epoch.
  if (source.is_commit() && producer.epoch + 1 >= source.producer.epoch) return TransactionFate::committed;
  const bool is_open = planned->stays_open() && producer == source.producer && has_offsets(source.partitions);
  return is_open ? TransactionFate::open : TransactionFate::aborted;
}

void TransactionPlan::add_markers(PlannedTransaction& planned, ProducerId producer) const {
  const bool continues = !planned.id.empty() && !planned.interrupted_epoch;
  // A higher epoch is fatal for librdkafka.  It is needed only if partitions do not ask the coordinator.
  const int bump = planned.interrupted_epoch && rules_.verifies_partitions ? 0 : 1;
  for (const CopyIndex::Trace& trace : copies_.traces_of(producer.value)) {
    if (trace.producer->open_from < 0) continue;
    const TransactionFate fate = fate_in(planned, trace);
    if (fate == TransactionFate::open) continue;
    const std::int16_t epoch =
        continues ? planned.source.producer.epoch : as_producer_epoch(writer_of(trace).epoch + bump);
    planned.markers.push_back({trace, {producer.value, epoch, fate == TransactionFate::committed, trace.copy->end}});
  }
}

// The source may have committed the transaction after the table's end.  Its marker may then be in the copy of another
// partition, or its offsets in the table.
bool TransactionPlan::may_be_committed_elsewhere(const PlannedTransaction& planned,
                                                 const CopyIndex::Trace& open) const {
  if (!rules_.is_failover && !planned.id.empty()) return false;
  if (rules_.has_groups) return true;
  return std::ranges::any_of(copies_.traces_of(open.producer->id), [&open](const CopyIndex::Trace& other) {
    return other.copy != open.copy && other.producer->coordinator_epoch >= 0 &&
           other.producer->epoch >= open.producer->epoch;
  });
}

// After a failover, one producer can have a committed transaction open in one partition, and the next one in another.
void TransactionPlan::report_on(const PlannedTransaction& planned, std::vector<EndedTransaction>& report) const {
  const TransactionMetadata& source = planned.source;
  EndedTransaction committed{planned.id, source.producer.id.value, true, rules_.is_failover, {}};
  EndedTransaction aborted{planned.id, source.producer.id.value, false, false, {}};
  for (const auto& [open, marker] : planned.markers) {
    (marker.is_commit ? committed : aborted)
        .partitions.push_back(
            {copies_.topic_of(*open.copy), open.copy->partition, open.producer->open_from, open.copy->end});
    if (!marker.is_commit && may_be_committed_elsewhere(planned, open)) aborted.may_be_partial = true;
  }
  // Without an open record, each partition has either its end or nothing of it.
  const bool is_unfinished = planned.interrupted_epoch && planned.markers.empty();
  const bool was_ongoing = is_unfinished && source.state == TransactionState::ongoing;
  if (was_ongoing) aborted.may_be_partial = rules_.is_failover;
  if (!committed.partitions.empty() || (is_unfinished && source.state == TransactionState::prepare_commit))
    report.push_back(std::move(committed));
  if (!aborted.partitions.empty() || was_ongoing) report.push_back(std::move(aborted));
}

std::vector<EndedTransaction> TransactionPlan::report() const {
  std::vector<EndedTransaction> ended;
  for (const auto& [producer, planned] : by_producer_) report_on(planned, ended);
  return ended;
}

}  // namespace muir::server
