#include "server/broker/links/state/group_record_types.h"

#include <string>

#include "wire/base/check.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

GroupRecordType record_type_named(std::string_view group_type, const std::string& name) {
  const GroupRecordType type{group_type, wire::find_message(name + "Key"), wire::find_message(name + "Value")};
  CHECK(type.key != nullptr && type.value != nullptr);
  return type;
}

}  // namespace

std::span<const GroupRecordType> group_record_types() {
  static const GroupRecordType kTypes[] = {
      record_type_named("", "OffsetCommit"),
      record_type_named("classic", "GroupMetadata"),
      record_type_named("consumer", "ConsumerGroupMemberMetadata"),
      record_type_named("consumer", "ConsumerGroupRegularExpression"),
      record_type_named("consumer", "ConsumerGroupMetadata"),
      record_type_named("consumer", "ConsumerGroupTargetAssignmentMember"),
      record_type_named("consumer", "ConsumerGroupTargetAssignmentMetadata"),
      record_type_named("consumer", "ConsumerGroupCurrentMemberAssignment"),
      record_type_named("share", "ShareGroupMemberMetadata"),
      record_type_named("share", "ShareGroupMetadata"),
      record_type_named("share", "ShareGroupTargetAssignmentMember"),
      record_type_named("share", "ShareGroupTargetAssignmentMetadata"),
      record_type_named("share", "ShareGroupCurrentMemberAssignment"),
      record_type_named("share", "ShareGroupStatePartitionMetadata"),
      record_type_named("streams", "StreamsGroupMemberMetadata"),
      record_type_named("streams", "StreamsGroupTopology"),
      record_type_named("streams", "StreamsGroupMetadata"),
      record_type_named("streams", "StreamsGroupTargetAssignmentMember"),
      record_type_named("streams", "StreamsGroupTargetAssignmentMetadata"),
      record_type_named("streams", "StreamsGroupCurrentMemberAssignment"),
  };
  return kTypes;
}

const GroupRecordType* find_group_record_type(std::int16_t type) {
  constexpr std::int16_t kOldestOffsetKey = 0;
  if (type == kOldestOffsetKey) return &group_record_types().front();
  for (const GroupRecordType& one : group_record_types()) {
    if (one.key->api_key == type) return &one;
  }
  return nullptr;
}

}  // namespace muir::server
