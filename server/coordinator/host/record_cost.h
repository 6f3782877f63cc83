#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "wire/base/bytes.h"

// Finds the owner of a coordinator's record, and estimates what it costs to keep the record.
namespace muir::server {

enum class StateTopicKind : std::uint8_t { groups, transactions, shares };

// The parts of a record's key.  They view its bytes.
struct StateKey {
  std::int16_t type = 0;
  std::string_view id;    // The group id or transactional id.
  std::string_view rest;  // For example a member id, or a topic and a partition.

  // Returns nullopt if the key is too short, or its type is unknown.
  static std::optional<StateKey> parse(StateTopicKind topic, ByteView key);
};

// Sizes in bytes, or their changes.
struct RecordCost {
  std::int64_t memory = 0;
  std::int64_t disk = 0;  // Of one replica, without compression.
};

// Returns the beginning of `id` if it has the form of a tenant's prefix, or else an empty text.
std::string_view tenant_prefix_in(std::string_view id);

// The memory is an estimate from the sizes of the key and the value, and from the elements of the value's arrays.
RecordCost cost_of_record(StateTopicKind topic, const StateKey& key, ByteView value);

}  // namespace muir::server
