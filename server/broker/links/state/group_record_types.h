#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "wire/codec/table.h"

namespace muir::server {

// A type of record of __consumer_offsets that links copy.
struct GroupRecordType {
  std::string_view group_type;  // As in ListGroups.  Empty for offsets.
  const wire::MessageTable* key = nullptr;
  const wire::MessageTable* value = nullptr;
};

// Returns the types in the order in which Kafka writes the records of a group.
std::span<const GroupRecordType> group_record_types();

// Returns null for the types of other vendors, and for those that no coordinator uses any more.
const GroupRecordType* find_group_record_type(std::int16_t type);

}  // namespace muir::server
