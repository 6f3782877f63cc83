#pragma once

#include <cstdint>

namespace muir::server {

// The purpose of an authorization decision.
enum class AuditPurpose : std::uint8_t {
  access,  // A client requests the operation.
  filter   // The decision filters a list, or another permission would be sufficient: a denial is not an event.
};

}  // namespace muir::server
