#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/broker/tenants/tenant_records.h"

// The records of the topic __muir_usage.  Format: server/broker/tenants/usage-topic.md.  Times are milliseconds since
// 1970.
namespace muir::server {

inline constexpr std::string_view kUsageTopic = "__muir_usage";
inline constexpr std::int64_t kUsageDayMs = 86'400'000;

// The counters of a tenant on all brokers together, since it was created.
struct UsageTotals {
  static constexpr std::array<std::string_view, 8> kNames = {"requests",      "produced.bytes", "written.bytes",
                                                             "fetched.bytes", "read.bytes",     "cpu.microseconds",
                                                             "logins",        "mutations"};

  static UsageTotals of(const UsageFigures& figures);

  // Takes each counter of `other` that is higher.
  void raise_to(const UsageTotals& other);
  std::int64_t requests() const { return values.front(); }
  bool operator==(const UsageTotals&) const = default;

  std::array<std::int64_t, kNames.size()> values{};
};

// The bytes that a tenant has on the brokers and in the tiered store.
using StorageLevels = std::array<std::int64_t, 2>;

// The usage of one tenant at one time.  It has totals, so a reading that is lost or repeated changes no sum.
struct UsageReading {
  // Returns nothing if a number is missing or negative.
  static std::optional<UsageReading> parse(std::string_view text);
  std::string to_string() const;

  std::int64_t time = 0;
  std::int64_t since = 0;  // `means` are those from then until `time`.
  bool is_deleted = false;
  StorageLevels means{};
  StorageLevels levels{};  // They last until the `since` of the next reading.
  UsageTotals totals;
};

// Begins or ends the readings that one broker takes together.  Only a round with all tenants has a beginning.
struct RoundMark {
  static constexpr std::string_view kBeginKey = "/begin", kEndKey = "/end";

  static std::optional<RoundMark> parse(std::string_view text);
  std::string to_string() const;
  bool operator==(const RoundMark&) const = default;

  std::int64_t time = 0;  // After the round, the history is final until this time.
  std::int64_t node_id = 0;
  std::int64_t time_before_jump = 0;  // Of the last round before a gap of more than a day.
};

}  // namespace muir::server
