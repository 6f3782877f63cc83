#include "server/coordinator/transaction/transaction_record.h"

#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/transaction_log_key.h"
#include "wire/schema/transaction_log_value.h"

namespace muir::server {
namespace {

using Value = wire::TransactionLogValue;

bool is_known(const Value& value) {
  return value.transaction_status >= 0 &&
         value.transaction_status <= static_cast<std::int8_t>(TransactionState::complete_abort) &&
         value.client_transaction_version >= 0 &&
         value.client_transaction_version <= static_cast<std::int16_t>(TransactionVersion::v2);
}

TransactionMetadata metadata_of(const Value& value) {
  TransactionMetadata metadata{.producer = {ProducerId{value.producer_id}, value.producer_epoch},
                               .previous_producer_id = ProducerId{value.previous_producer_id},
                               .next_producer_id = ProducerId{value.next_producer_id},
                               .timeout_ms = value.transaction_timeout_ms,
                               .state = static_cast<TransactionState>(value.transaction_status),
                               .start_ms = value.transaction_start_timestamp_ms,
                               .last_update_ms = value.transaction_last_update_timestamp_ms,
                               .client_version = static_cast<TransactionVersion>(value.client_transaction_version)};
  if (metadata.state == TransactionState::empty || !value.transaction_partitions) return metadata;
  for (const auto& topic : *value.transaction_partitions) {
    for (const std::int32_t index : topic.partition_ids)
      metadata.partitions.insert(metadata.partitions.end(), {std::string(topic.topic), index});
  }
  return metadata;
}

std::vector<Value::PartitionsSchema> topics_of(const PartitionSet& partitions) {
  std::vector<Value::PartitionsSchema> topics;
  for (const TopicPartition& partition : partitions) {
    if (topics.empty() || topics.back().topic != partition.topic) topics.push_back({.topic = partition.topic});
    topics.back().partition_ids.push_back(partition.index);
  }
  return topics;
}

// Version 0 of the value has no place for the client's version or for a change of the producer id.  It is written at
// transaction.version=0, unless that would lose one of them.
bool needs_flexible_value(const TransactionMetadata& metadata, TransactionVersion cluster_version) {
  const bool has_new_id =
      metadata.previous_producer_id != kNoProducerId && metadata.previous_producer_id != metadata.producer.id;
  return cluster_version != TransactionVersion::v0 || metadata.client_version != TransactionVersion::v0 || has_new_id;
}

}  // namespace

Result<TransactionRecord> parse_transaction_record(ByteView key, std::optional<ByteView> value) {
  wire::Reader reader(key);
  const std::int16_t type = reader.read_int16();
  if (!reader.ok()) return reader.error();
  if (type != wire::TransactionLogKey::kApiKey) return make_error_code(wire::Errc::unsupported_version);
  const auto fields = decode_body<wire::TransactionLogKey>(reader, 0);
  if (!fields) return fields.error();
  const auto decoded = decode_value<Value>(value);
  if (!decoded) return decoded.error();
  if (!*decoded) return TransactionRecord{fields->transactional_id, std::nullopt};
  if (!is_known(**decoded)) return make_error_code(wire::Errc::unsupported_version);
  return TransactionRecord{fields->transactional_id, metadata_of(**decoded)};
}

CoordinatorRecord transaction_record(std::string_view transactional_id, const TransactionMetadata& metadata,
                                     TransactionVersion cluster_version) {
  Value value;
  value.producer_id = metadata.producer.id.value;
  value.producer_epoch = metadata.producer.epoch;
  value.transaction_timeout_ms = metadata.timeout_ms;
  value.transaction_status = static_cast<std::int8_t>(metadata.state);
  value.transaction_partitions = topics_of(metadata.partitions);
  if (metadata.state == TransactionState::empty) value.transaction_partitions = std::nullopt;
  value.transaction_last_update_timestamp_ms = metadata.last_update_ms;
  value.transaction_start_timestamp_ms = metadata.start_ms;
  const bool is_flexible = needs_flexible_value(metadata, cluster_version);
  if (is_flexible) {
    value.previous_producer_id = metadata.previous_producer_id.value;
    value.next_producer_id = metadata.next_producer_id.value;
    value.client_transaction_version = static_cast<std::int16_t>(metadata.client_version);
  }
  CoordinatorRecord record = transaction_tombstone(transactional_id);
  record.value = encode_value(is_flexible ? Value::kFlexibleVersions : std::int16_t{0}, value);
  return record;
}

CoordinatorRecord transaction_tombstone(std::string_view transactional_id) {
  wire::TransactionLogKey key;
  key.transactional_id = transactional_id;
  return {encode_key(key), std::nullopt};
}

}  // namespace muir::server
