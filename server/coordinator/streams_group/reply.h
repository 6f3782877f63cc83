#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>

#include "server/errors/api_error.h"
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

// Owns the strings of a response, which is encoded on another shard while the group goes on changing.
class KeptTexts {
 public:
  KeptTexts() = default;
  KeptTexts(const KeptTexts&) = delete;
  KeptTexts& operator=(const KeptTexts&) = delete;

  // Returns a view of a copy of `text`.
  std::string_view operator()(std::string_view text) { return texts_.emplace_front(text); }

 private:
  std::forward_list<std::string> texts_;
};

}  // namespace muir::server::streams
