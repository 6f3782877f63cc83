#pragma once

#include <chrono>
#include <cstdint>

#include "wire/http/http_call.h"

namespace muir::storage {

// How often a request is sent, and the pauses in between.  The defaults are those of AWS's SDK for Java.
struct RetryPolicy {
  static constexpr std::chrono::milliseconds kPauseMax{20'000};
  static constexpr std::chrono::milliseconds kRetryAfterMax{120'000};

  int attempts_max = 4;
  std::chrono::milliseconds first_pause{100};
  std::chrono::milliseconds first_throttled_pause{500};

  // The pause doubles with each attempt.  Its second half is random, so that requests which were throttled together do
  // not return together.  It is at least the response's Retry-After.  `response` is empty if none has arrived.
  std::chrono::milliseconds pause_after(int attempt, const HttpCallResponse& response, std::int64_t now_ms) const;
};

}  // namespace muir::storage
