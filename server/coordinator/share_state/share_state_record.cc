#include "server/coordinator/share_state/share_state_record.h"

#include <type_traits>

#include "server/coordinator/machine/record_coding.h"
#include "server/coordinator/share_state/state_batches.h"
#include "wire/schema/share_snapshot_key.h"
#include "wire/schema/share_snapshot_value.h"
#include "wire/schema/share_update_key.h"
#include "wire/schema/share_update_value.h"

namespace muir::server {
namespace {

template <class Key>
OwnedBytes partition_key_bytes(const SharePartitionKey& from) {
  Key key;
  key.group_id = from.group_id;
  key.topic_id = from.topic_id;
  key.partition = from.partition;
  return encode_key(key);
}

template <class Value>
OwnedBytes value_bytes(const StoredShareState& stored) {
  Value value;
  value.snapshot_epoch = stored.snapshot_epoch;
  value.leader_epoch = stored.state.leader_epoch;
  value.start_offset = stored.state.start_offset;
  value.delivery_complete_count = stored.state.delivery_complete_count;
  append_batches(value.state_batches, stored.state.batches);
  if constexpr (std::is_same_v<Value, wire::ShareSnapshotValue>) {
    value.state_epoch = stored.state.state_epoch;
    value.create_timestamp = stored.create_timestamp;
    value.write_timestamp = stored.write_timestamp;
  }
  return encode_value(0, value);
}

template <class Value>
StoredShareState stored_of(const Value& value) {
  StoredShareState stored;
  stored.snapshot_epoch = value.snapshot_epoch;
  stored.state.leader_epoch = value.leader_epoch;
  stored.state.start_offset = value.start_offset;
  stored.state.delivery_complete_count = value.delivery_complete_count;
  append_batches(stored.state.batches, value.state_batches);
  if constexpr (std::is_same_v<Value, wire::ShareSnapshotValue>) {
    stored.state.state_epoch = value.state_epoch;
    stored.create_timestamp = value.create_timestamp;
    stored.write_timestamp = value.write_timestamp;
  }
  return stored;
}

template <class Key, class Value>
Result<ShareStateRecord> parse_state(ShareStateRecord::Type type, wire::Reader& reader, std::optional<ByteView> bytes) {
  const auto key = decode_body<Key>(reader, 0);
  if (!key) return key.error();
  const auto value = decode_value<Value>(bytes);
  if (!value) return value.error();
  ShareStateRecord record{type, {std::string(key->group_id), key->topic_id, key->partition}, std::nullopt};
  if (*value) record.value = stored_of(**value);
  return record;
}

}  // namespace

Result<ShareStateRecord> parse_share_state_record(ByteView key, std::optional<ByteView> value) {
  using enum ShareStateRecord::Type;
  wire::Reader reader(key);
  const std::int16_t type = reader.read_int16();
  if (!reader.ok()) return reader.error();
  if (type == wire::ShareSnapshotKey::kApiKey)
    return parse_state<wire::ShareSnapshotKey, wire::ShareSnapshotValue>(snapshot, reader, value);
  if (type == wire::ShareUpdateKey::kApiKey)
    return parse_state<wire::ShareUpdateKey, wire::ShareUpdateValue>(update, reader, value);
  return ShareStateRecord{};
}

CoordinatorRecord share_snapshot_record(const SharePartitionKey& key, const StoredShareState& stored) {
  return {partition_key_bytes<wire::ShareSnapshotKey>(key), value_bytes<wire::ShareSnapshotValue>(stored)};
}

CoordinatorRecord share_update_record(const SharePartitionKey& key, const StoredShareState& stored) {
  return {partition_key_bytes<wire::ShareUpdateKey>(key), value_bytes<wire::ShareUpdateValue>(stored)};
}

CoordinatorRecord share_state_tombstone(const SharePartitionKey& key) {
  return {partition_key_bytes<wire::ShareSnapshotKey>(key), std::nullopt};
}

}  // namespace muir::server
