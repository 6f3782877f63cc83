#pragma once

#include <cstdint>
#include <string_view>

// No request deletes a transactional id.  So the proxy fences those of a deleted tenant, with a time-out that no
// application can use, and hides them from the next tenant until they expire or are initialized again.
namespace muir::server {

inline constexpr std::int32_t kRetiredTimeoutMs = 1;
inline constexpr std::string_view kRetiredState = "Empty";

// Takes an element of a DescribeTransactionsResponse.
template <class Described>
bool is_retired(const Described& id) {
  return id.transaction_timeout_ms == kRetiredTimeoutMs && id.transaction_state == kRetiredState;
}

}  // namespace muir::server
