#pragma once

#include <cstdint>
#include <string_view>

#include "server/client/connection/client_error.h"

namespace muir::server {

// The offset at which a consumer starts in each partition.
struct OffsetChoice {
  enum class Kind {
    beginning,
    end,
    stored,      // The group's committed offset.
    offset,      // `value`.
    before_end,  // `value` records before the end.
    timestamp,   // The first record at or after `value`, in milliseconds since 1970.
  };
  Kind kind = Kind::beginning;
  std::int64_t value = 0;

  // Parses beginning, end, stored, OFFSET, -COUNT or s@MILLISECONDS.
  static ClientResult<OffsetChoice> parse(std::string_view text);
};

}  // namespace muir::server
