#include "server/coordinator/group/group_record.h"

#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/group_metadata_key.h"
#include "wire/schema/offset_commit_key.h"

namespace muir::server {
namespace {

// Kafka writes these versions with every metadata version.
constexpr std::int16_t kGroupMetadataVersion = 3;
constexpr std::int16_t kOffsetCommitVersion = 4;
constexpr std::int16_t kOffsetCommitVersionWithExpiry = 1;

// The type of the key of an offset before version 1.
constexpr std::int16_t kLegacyOffsetCommit = 0;

}  // namespace

Result<GroupRecord> parse_group_record(ByteView key, std::optional<ByteView> value) {
  wire::Reader reader(key);
  const std::int16_t type = reader.read_int16();
  if (!reader.ok()) return reader.error();
  if (type == wire::OffsetCommitKey::kApiKey || type == kLegacyOffsetCommit) {
    const auto fields = decode_body<wire::OffsetCommitKey>(reader, 0);
    if (!fields) return fields.error();
    auto decoded = decode_value<wire::OffsetCommitValue>(value);
    if (!decoded) return decoded.error();
    return GroupRecord(OffsetCommitRecord{fields->group, fields->topic, fields->partition, std::move(*decoded)});
  }
  if (type == wire::GroupMetadataKey::kApiKey) {
    const auto fields = decode_body<wire::GroupMetadataKey>(reader, 0);
    if (!fields) return fields.error();
    auto decoded = decode_value<wire::GroupMetadataValue>(value);
    if (!decoded) return decoded.error();
    return GroupRecord(GroupMetadataRecord{fields->group, std::move(*decoded)});
  }
  return GroupRecord(OtherGroupRecord{type});
}

CoordinatorRecord group_metadata_record(std::string_view group, const wire::GroupMetadataValue& value) {
  wire::GroupMetadataKey key;
  key.group = group;
  return {encode_key(key), encode_value(kGroupMetadataVersion, value)};
}

CoordinatorRecord group_metadata_tombstone(std::string_view group) {
  wire::GroupMetadataKey key;
  key.group = group;
  return {encode_key(key), std::nullopt};
}

CoordinatorRecord offset_commit_record(std::string_view group, std::string_view topic, std::int32_t partition,
                                       const wire::OffsetCommitValue& value) {
  auto record = offset_commit_tombstone(group, topic, partition);
  const auto version = value.expire_timestamp == -1 ? kOffsetCommitVersion : kOffsetCommitVersionWithExpiry;
  record.value = encode_value(version, value);
  return record;
}

CoordinatorRecord offset_commit_tombstone(std::string_view group, std::string_view topic, std::int32_t partition) {
  wire::OffsetCommitKey key;
  key.group = group;
  key.topic = topic;
  key.partition = partition;
  return {encode_key(key), std::nullopt};
}

}  // namespace muir::server
