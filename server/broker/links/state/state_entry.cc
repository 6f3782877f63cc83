#include "server/broker/links/state/state_entry.h"

#include "server/coordinator/share_state/share_state_command.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/codec/reader.h"

namespace muir::server {

std::string topic_name_of(FollowedTopic topic) {
  if (topic == FollowedTopic::shares) return std::string(kShareStateTopic);
  return std::string(topic == FollowedTopic::groups ? kOffsetsTopic.name : kTransactionStateTopic.name);
}

std::size_t entry_bytes(std::string_view key, std::string_view value) {
  constexpr std::size_t kNodeBytes = 150;
  return kNodeBytes + key.size() + value.size();
}

std::optional<EntryKey> EntryKey::parse(std::string_view key) {
  wire::Reader reader(as_bytes(key));
  EntryKey parts;
  const std::int16_t size = reader.read_int16();
  if (size >= 0) parts.name = reader.read_text(static_cast<std::size_t>(size));
  parts.type = reader.read_int16();
  parts.rest = reader.read_text(reader.remaining());
  const bool is_whole = parts.type == kPendingOffset ? parts.rest.size() >= sizeof(std::int64_t) : size >= 0;
  if (!reader.ok() || size < -1 || !is_whole) return std::nullopt;
  return parts;
}

EntryKey EntryKey::of_record(ByteView valid_key) {
  wire::Reader reader(valid_key);
  EntryKey parts;
  parts.type = reader.read_int16();
  parts.name = reader.read_text(reader.read_uint16());
  parts.rest = reader.read_text(reader.remaining());
  return parts;
}

std::string EntryKey::name_prefix() const {
  return big_endian_text(name ? static_cast<std::int16_t>(name->size()) : std::int16_t{-1}).append(name.value_or(""));
}

std::string EntryKey::text() const { return name_prefix().append(big_endian_text(type)).append(rest); }

OwnedBytes EntryKey::record_key() const {
  return owned_bytes_of(big_endian_text(type).append(name_prefix()).append(rest));
}

std::int64_t EntryKey::batch_producer_id() const {
  return load_big_endian<std::int64_t>(as_bytes(rest).last(sizeof(std::int64_t)).data());
}

EntryKey EntryKey::committed() const { return {name, kOffset, rest.substr(0, rest.size() - sizeof(std::int64_t))}; }

PendingValue PendingValue::of(std::string_view value) {
  wire::Reader reader(as_bytes(value));
  return {reader.read_int64(), reader.read_int16(), reader.read_text(reader.remaining())};
}

std::string PendingValue::text() const {
  return big_endian_text(producer_id).append(big_endian_text(producer_epoch)).append(offset);
}

}  // namespace muir::server
