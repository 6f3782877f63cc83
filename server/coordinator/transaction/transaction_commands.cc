#include <algorithm>

#include "server/coordinator/transaction/transaction_machine.h"

// InitProducerId, AddPartitionsToTxn and EndTxn: the checks in Kafka's order, and the transition that follows.
namespace muir::server {

using wire::ErrorCode;

namespace {

constexpr std::size_t kTransactionalIdBytesMax = 32767;  // The key of a record has a length of 16 bits.
constexpr ProducerGrant kNeedsFreshId{.needs_fresh_id = true};

std::int32_t timeout_of(const InitCommand& command) {
  return command.is_two_phase ? TransactionMetadata::kTwoPhaseTimeoutMs : command.timeout_ms;
}

// Returns whether the producer has missed the response that replaced its exhausted id.
bool missed_new_id(const TransactionMetadata& metadata, ProducerIdAndEpoch producer) {
  return producer.id == metadata.previous_producer_id && producer.epoch >= TransactionMetadata::kFencingEpoch - 1;
}

// The checks of a producer that wants to write.
ErrorCode check_writer(const TransactionMachine::Entry* entry, ProducerIdAndEpoch producer) {
  if (entry == nullptr || entry->metadata.producer.id != producer.id) return ErrorCode::INVALID_PRODUCER_ID_MAPPING;
  if (entry->metadata.producer.epoch != producer.epoch) return ErrorCode::PRODUCER_FENCED;
  return entry->metadata.is_prepared() ? ErrorCode::CONCURRENT_TRANSACTIONS : ErrorCode::NONE;
}

// Returns the error after which a client aborts and gets a new id: by EndTxn in version 2, else by InitProducerId.
ErrorCode abortable_error_of(TransactionVersion version) {
  return version == TransactionVersion::v2 ? ErrorCode::TRANSACTION_ABORTABLE : ErrorCode::UNKNOWN_PRODUCER_ID;
}

// The response to an EndTxn that repeats the end of the last transaction.
ErrorCode repeated_end(const TransactionMetadata& metadata, bool commits) {
  return metadata.is_complete() && metadata.is_commit() == commits ? ErrorCode::NONE : ErrorCode::INVALID_TXN_STATE;
}

// These two return the response to an EndTxn that changes nothing, or nullopt if it ends a transaction.
std::optional<ErrorCode> check_end(const TransactionMetadata& metadata, ProducerIdAndEpoch producer, bool commits) {
  if (metadata.producer.id != producer.id) return ErrorCode::INVALID_PRODUCER_ID_MAPPING;
  if (metadata.producer.epoch != producer.epoch) return ErrorCode::PRODUCER_FENCED;
  if (metadata.is_prepared()) return ErrorCode::CONCURRENT_TRANSACTIONS;
  if (metadata.state == TransactionState::ongoing) return std::nullopt;
  return repeated_end(metadata, commits);
}

// In version 2 a retry has the epoch before the bump, and a request with the current epoch belongs to a new
// transaction.
std::optional<ErrorCode> check_end_v2(const TransactionMetadata& metadata, ProducerIdAndEpoch producer, bool commits) {
  if (metadata.is_prepared()) return ErrorCode::CONCURRENT_TRANSACTIONS;
  const bool retries_with_old_id = metadata.previous_producer_id == producer.id &&
                                   producer.epoch == TransactionMetadata::kFencingEpoch - 1 &&
                                   metadata.producer.epoch == 0;
  const bool retries_with_old_epoch = metadata.producer.epoch == producer.epoch + 1;
  if (metadata.producer.id != producer.id && !retries_with_old_id) return ErrorCode::INVALID_PRODUCER_ID_MAPPING;
  if ((retries_with_old_epoch || retries_with_old_id) && metadata.is_complete()) return repeated_end(metadata, commits);
  if (metadata.producer.epoch != producer.epoch) return ErrorCode::PRODUCER_FENCED;
  // A producer may abort without partitions: it does not know whether its failed Produce has added one.
  if (metadata.state != TransactionState::ongoing && commits) return ErrorCode::INVALID_TXN_STATE;
  return std::nullopt;
}

}  // namespace

bool is_valid_transactional_id(std::string_view id) { return !id.empty() && id.size() <= kTransactionalIdBytesMax; }

ErrorCode validate(const InitCommand& command, const TransactionSettings& settings) {
  if (!is_valid_transactional_id(command.transactional_id)) return ErrorCode::INVALID_REQUEST;
  if (command.is_two_phase && !settings.allows_two_phase_commit)
    return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (command.keeps_prepared) return ErrorCode::UNSUPPORTED_VERSION;  // Kafka does not implement it either.
  const bool is_in_range = command.timeout_ms > 0 && command.timeout_ms <= settings.timeout_max.count();
  return command.is_two_phase || is_in_range ? ErrorCode::NONE : ErrorCode::INVALID_TRANSACTION_TIMEOUT;
}

bool TransactionMachine::is_interrupted(std::string_view transactional_id, ProducerIdAndEpoch producer) const {
  const auto found = interrupted_.find(transactional_id);
  return found != interrupted_.end() && found->second.id == producer.id && found->second.epoch_min <= producer.epoch &&
         producer.epoch <= found->second.epoch_max;
}

// Two instances of a producer must not both get the new id.
void TransactionMachine::recover_only(std::string_view transactional_id, std::int16_t epoch) {
  InterruptedProducer& interrupted = interrupted_.find(transactional_id)->second;
  interrupted.epoch_min = interrupted.epoch_max = epoch;
}

// A commit that the source may have carried out gets no abortable error: the producer would write the records again.
ProducerGrant TransactionMachine::end_interrupted(const TransactionalProducer& who, bool commits) {
  const TransactionMetadata& metadata = find(who.transactional_id)->metadata;
  if (metadata.is_prepared()) return {ErrorCode::CONCURRENT_TRANSACTIONS};
  if (commits) {
    const bool is_in_doubt = interrupted_.find(who.transactional_id)->second.may_have_committed;
    return {is_in_doubt ? ErrorCode::PRODUCER_FENCED : abortable_error_of(who.version)};
  }
  recover_only(who.transactional_id, who.producer.epoch);
  return {ErrorCode::NONE, metadata.producer};
}

ProducerGrant TransactionMachine::init_producer_id(const InitCommand& command, FreshId fresh_id, Moment now,
                                                   Effects& effects) {
  const Entry* const entry = find(command.transactional_id);
  if (entry == nullptr) {
    if (!fresh_id) return kNeedsFreshId;
    const Entry created{.metadata = {.producer = {*fresh_id, -1}}};
    return bump_epoch(created, command, std::nullopt, now, effects);
  }
  const TransactionMetadata& metadata = entry->metadata;
  if (metadata.is_prepared()) return {ErrorCode::CONCURRENT_TRANSACTIONS};
  const auto& expected = command.expected;
  if (expected && is_interrupted(command.transactional_id, *expected)) {
    recover_only(command.transactional_id, expected->epoch);
    InitCommand as_new = command;
    as_new.expected.reset();
    return bump_epoch(*entry, as_new, fresh_id, now, effects);
  }
  if (expected && expected->id != metadata.producer.id && !missed_new_id(metadata, *expected))
    return {ErrorCode::PRODUCER_FENCED};
  if (metadata.state == TransactionState::ongoing) {
    // The new producer tries again until the transaction of the old one is aborted.
    write(command.transactional_id, metadata.fenced(cluster_version_(), now.wall_ms), effects);
    return {ErrorCode::CONCURRENT_TRANSACTIONS};
  }
  if (!interrupted_.empty()) interrupted_.erase(std::string(command.transactional_id));
  return bump_epoch(*entry, command, fresh_id, now, effects);
}

ProducerGrant TransactionMachine::bump_epoch(const Entry& entry, const InitCommand& command, FreshId fresh_id,
                                             Moment now, Effects& effects) {
  const ProducerIdAndEpoch current = entry.metadata.producer;
  const bool is_up_to_date = !command.expected || command.expected->epoch == current.epoch || current.epoch == -1;
  ProducerIdAndEpoch granted = current;
  last_epoch_of_init_ = command.expected ? current.epoch : std::int16_t{-1};
  if (entry.metadata.is_epoch_exhausted()) {
    if (!is_up_to_date) return {ErrorCode::UNKNOWN_SERVER_ERROR};  // As in Kafka.
    if (!fresh_id) return kNeedsFreshId;
    granted = {*fresh_id, 0};
  } else if (is_up_to_date) {
    ++granted.epoch;
  } else if (command.expected->epoch == entry.last_epoch) {
    last_epoch_of_init_ = entry.last_epoch;  // A retry gets the epoch of the response that it has missed.
  } else {
    return {ErrorCode::PRODUCER_FENCED};
  }
  write(command.transactional_id, entry.metadata.initialized(granted, timeout_of(command), now.wall_ms), effects);
  return {ErrorCode::NONE, granted};
}

ErrorCode TransactionMachine::add_partitions(const TransactionalProducer& who, const PartitionSet& partitions,
                                             Moment now, Effects& effects) {
  const Entry* const entry = find(who.transactional_id);
  if (entry != nullptr && entry->metadata.is_prepared()) return ErrorCode::CONCURRENT_TRANSACTIONS;
  if (is_interrupted(who.transactional_id, who.producer)) return ErrorCode::UNKNOWN_PRODUCER_ID;
  if (const ErrorCode error = check_writer(entry, who.producer); error != ErrorCode::NONE) return error;
  const TransactionMetadata& metadata = entry->metadata;
  if (metadata.state != TransactionState::ongoing || !std::ranges::includes(metadata.partitions, partitions))
    write(who.transactional_id, metadata.with_partitions(partitions, who.version, now.wall_ms), effects);
  return ErrorCode::NONE;
}

PartitionErrors TransactionMachine::verify_partitions(const TransactionalProducer& who,
                                                      const PartitionSet& partitions) const {
  const Entry* const entry = find(who.transactional_id);
  if (is_interrupted(who.transactional_id, who.producer))
    return same_error_for(partitions, ErrorCode::UNKNOWN_PRODUCER_ID);
  PartitionErrors errors = same_error_for(partitions, check_writer(entry, who.producer));
  for (auto& [partition, error] : errors) {
    if (error == ErrorCode::NONE && !entry->metadata.partitions.contains(partition))
      error = ErrorCode::TRANSACTION_ABORTABLE;
  }
  return errors;
}

ProducerGrant TransactionMachine::end_transaction(const TransactionalProducer& who, bool commits, FreshId fresh_id,
                                                  Moment now, Effects& effects) {
  const Entry* const entry = find(who.transactional_id);
  if (entry == nullptr) return {ErrorCode::INVALID_PRODUCER_ID_MAPPING};
  if (is_interrupted(who.transactional_id, who.producer)) return end_interrupted(who, commits);
  const TransactionMetadata& metadata = entry->metadata;
  const bool is_v2 = who.version == TransactionVersion::v2;
  const auto unchanged = (is_v2 ? check_end_v2 : check_end)(metadata, who.producer, commits);
  if (unchanged == ErrorCode::NONE) return {ErrorCode::NONE, metadata.producer};
  if (unchanged) return {*unchanged};
  TransactionMetadata next = metadata.prepared(commits, who.version, now.wall_ms);
  if (is_v2 && metadata.is_epoch_exhausted()) {
    if (!fresh_id) return kNeedsFreshId;
    next.next_producer_id = *fresh_id;
  }
  write(who.transactional_id, next, effects);
  return {ErrorCode::NONE, next.next_producer()};
}

ProducerGrant TransactionMachine::complete(const PreparedTransaction& prepared, FreshId fresh_id, Moment now,
                                           Effects& effects) {
  if (!is_current(prepared)) return {};
  TransactionMetadata next = find(prepared.transactional_id)->metadata.completed(now.wall_ms);
  // A transaction that was fenced with the last epoch has no next id yet.
  if (next.client_version == TransactionVersion::v2 && next.producer.epoch == TransactionMetadata::kFencingEpoch) {
    if (!fresh_id) return kNeedsFreshId;
    next.producer = {*fresh_id, 0};
  }
  write(prepared.transactional_id, next, effects);
  return {ErrorCode::NONE, next.producer};
}

}  // namespace muir::server
