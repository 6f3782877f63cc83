#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "wire/base/ids.h"
#include "wire/codec/error_code.h"

namespace muir::server {

enum class AcknowledgeType : std::int8_t {
  gap = 0,  // The offset has no record for the application: compaction has removed it, or it is a transaction marker.
  accept = 1,
  release = 2,
  reject = 3,
  renew = 4,  // Since version 2 (KIP-1222).
};

// An acknowledgement of consecutive records.  Both offsets are inclusive, as on the wire.
struct Acknowledgement {
  Offset first_offset;
  Offset last_offset;
  std::span<const std::int8_t> types;  // One for all offsets, or one for each.  A view of the request.

  // Requires that the acknowledgement is well-formed and contains `offset`.
  AcknowledgeType type_at(Offset offset) const {
    return static_cast<AcknowledgeType>(types[types.size() == 1 ? 0 : static_cast<std::size_t>(offset - first_offset)]);
  }
};

// The result of acknowledging records of one partition.
struct AcknowledgeResult {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::string message;  // May be empty.
};

// Returns whether the acknowledgements are in order, and have known types, as many as required.  Only a request with
// is_renew_ack may renew.
bool are_well_formed(std::span<const Acknowledgement> acknowledgements, bool is_renew_ack);

}  // namespace muir::server
