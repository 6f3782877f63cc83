#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/broker/tenants/usage_reading.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// Adds up the usage in a period from the records of __muir_usage.  Counters count at the time of their reading, if that
// is after `from` and not after `to`, so adjacent periods add up.  Records count from the first complete round with all
// tenants, which gives the totals to begin with.  Pure.  Owner: one query.
class UsagePeriod {
 public:
  static constexpr std::size_t kAccountsMax = 200'000;
  // So many rounds after the period can still show that it was closed by a wrong clock.
  static constexpr int kRoundsAfterPeriod = 200;

  // Reads `FROM/TO/TENANT`; see kUsageInPeriod.
  static ConfigResult<UsagePeriod> parse(std::string_view text);

  // Ignores records that it does not understand.
  void apply(std::string_view key, std::string_view value);

  std::int64_t from() const { return from_; }
  std::int64_t to() const { return to_; }
  const std::string& tenant() const { return tenant_; }

  // Returns the time of the round with which it has begun.
  std::optional<std::int64_t> begins() const { return state_.begins; }
  bool needs_more() const { return rounds_after_ < kRoundsAfterPeriod; }
  bool is_too_large() const { return state_.accounts.size() > kAccountsMax; }

  // Returns the result as kUsageInPeriod describes it.  The history ends at `now`, unless it is final beyond that.
  ConfigMap finish(std::int64_t now);

 private:
  struct Account {
    UsageReading last;  // With the highest totals so far.
    std::int64_t first_time = 0;
    std::int64_t deleted_at = 0;
    std::int64_t counted_until = 0;  // For `byte_ms`.
    bool is_in_round = false;
    UsageTotals used;
    std::array<double, 2> byte_ms{};
  };
  struct State {
    std::map<std::string, Account, std::less<>> accounts;
    std::optional<std::int64_t> begins;
    std::optional<RoundMark> begun;  // The last round with all tenants, until its end.
    std::int64_t final_until = 0;
  };

  UsagePeriod(std::int64_t from, std::int64_t to, std::string tenant)
      : from_(from), to_(to), tenant_(std::move(tenant)) {}

  void begin_round(const RoundMark& mark);
  void end_round(const RoundMark& mark);
  void add(std::string_view key, UsageReading reading);
  void count_storage(Account& account, const StorageLevels& bytes, std::int64_t until) const;

  std::int64_t from_;
  std::int64_t to_;
  std::string tenant_;
  State state_;
  State before_jump_;
  int rounds_after_ = 0;
};

}  // namespace muir::server
