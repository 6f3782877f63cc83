#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/errors/api_error.h"
#include "wire/base/kept_texts.h"
#include "wire/codec/error_code.h"

namespace muir::server::streams {

using MaybeRefusal = std::optional<ApiError>;

// A condition that a heartbeat reports without failing.
struct Status {
  enum class Code : std::int8_t {
    STALE_TOPOLOGY,
    MISSING_SOURCE_TOPICS,
    INCORRECTLY_PARTITIONED_TOPICS,
    MISSING_INTERNAL_TOPICS,
    SHUTDOWN_APPLICATION,
    ASSIGNMENT_DELAYED,
    MISSING_CLIENT_TAGS,
  };

  Code code = Code::STALE_TOPOLOGY;
  std::string detail;
};

}  // namespace muir::server::streams
