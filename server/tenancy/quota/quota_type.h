#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace muir::server {

// The types of client quotas.
enum class QuotaType : std::uint8_t {
  produce,              // Bytes of Produce requests per second.
  fetch,                // Bytes of Fetch responses per second.
  request,              // Percent of one thread's time.
  controller_mutation,  // Partitions created and deleted per second (KIP-599).
};

inline constexpr std::size_t kQuotaTypes = 4;
inline constexpr std::array kAllQuotaTypes{QuotaType::produce, QuotaType::fetch, QuotaType::request,
                                           QuotaType::controller_mutation};

// Returns the name in Kafka's metrics: "Produce", "ControllerMutation".
std::string_view name(QuotaType type);

// Returns the metric that is compared with the quota: "byte-rate", "request-time", "tokens".
std::string_view metric_name(QuotaType type);

// Returns the type that a key of a ClientQuotaRecord sets, such as "producer_byte_rate", or nothing if the key does not
// apply to users and client ids.
std::optional<QuotaType> quota_type_of(std::string_view key);

// The time windows of a measurement: `quota.window.num` samples of `quota.window.size.seconds` each.
struct QuotaWindows {
  int samples = 11;
  std::int64_t window_ms = 1000;

  std::int64_t whole_ms() const { return samples * window_ms; }
};

}  // namespace muir::server
