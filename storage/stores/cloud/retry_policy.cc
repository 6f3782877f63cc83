#include "storage/stores/cloud/retry_policy.h"

#include <algorithm>

#include "storage/stores/cloud/cloud_documents.h"
#include "wire/base/uuid.h"

namespace muir::storage {

std::chrono::milliseconds RetryPolicy::pause_after(int attempt, const HttpCallResponse& response,
                                                   std::int64_t now_ms) const {
  using std::chrono::milliseconds;
  const milliseconds first = response.status == 429 || response.status == 503 ? first_throttled_pause : first_pause;
  const milliseconds half = std::min(first * (1 << std::min(attempt - 1, 16)), kPauseMax) / 2;
  const milliseconds jitter(std::hash<Uuid>()(Uuid::random()) % (half.count() + 1));
  return std::max(half, std::min(milliseconds(retry_after_ms(response.headers, now_ms)), kRetryAfterMax)) + jitter;
}

}  // namespace muir::storage
