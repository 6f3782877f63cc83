#include "server/broker/tenants/usage_period.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::server {

ConfigResult<UsagePeriod> UsagePeriod::parse(std::string_view text) {
  const auto parts = TenantKey::parse(text);
  const auto from = parse_non_negative<std::int64_t>(parts ? parts->tenant : "");
  const auto to = parse_non_negative<std::int64_t>(parts ? parts->kind : "");
  if (!from || !to || *to <= *from) return invalid_config("A period is FROM/TO/TENANT, and ends after its beginning");
  return UsagePeriod(*from, *to, std::string(parts->id));
}

void UsagePeriod::apply(std::string_view key, std::string_view value) {
  if (key == RoundMark::kBeginKey || key == RoundMark::kEndKey) {
    if (const auto mark = RoundMark::parse(value)) key == RoundMark::kBeginKey ? begin_round(*mark) : end_round(*mark);
  } else if ((state_.begins || state_.begun) && (tenant_.empty() || key.substr(0, key.find('/')) == tenant_)) {
    if (const auto reading = UsageReading::parse(value)) add(key, *reading);
  }
}

// The totals make it possible to leave out the rounds of a clock that was far ahead: the next round has their usage.
void UsagePeriod::begin_round(const RoundMark& mark) {
  if (mark.time < state_.final_until - kUsageDayMs) {
    state_ = before_jump_;
    rounds_after_ = 0;
  } else if (state_.begins && mark.time > state_.final_until + kUsageDayMs) {
    before_jump_ = state_;
  }
  state_.begun = mark;
  for (auto& [key, account] : state_.accounts) account.is_in_round = false;
}

void UsagePeriod::end_round(const RoundMark& mark) {
  if (state_.begun == mark) {
    for (auto& [key, account] : state_.accounts) {
      if (!state_.begins) account.first_time = account.counted_until = mark.time;
      // It was removed while only brokers of an earlier release ran.
      if (!account.is_in_round && !account.last.is_deleted) add(key, {.is_deleted = true});
    }
    state_.begins = state_.begins.value_or(mark.time);
    state_.begun.reset();
  }
  if (!state_.begins) return;
  state_.final_until = std::max(state_.final_until, mark.time);
  if (mark.time >= to_) ++rounds_after_;
}

void UsagePeriod::add(std::string_view key, UsageReading reading) {
  const std::int64_t final_until = state_.final_until;
  const bool is_late = state_.begins && reading.time <= final_until;
  auto found = state_.accounts.find(key);
  // A late reading of a tenant that was removed before the first round would count its totals again.
  if (found == state_.accounts.end() && state_.begins && reading.time <= *state_.begins && reading.is_deleted) return;
  if (is_late) reading.time = final_until + 1;
  if (found == state_.accounts.end())
    found = state_.accounts.emplace(key, Account{.first_time = reading.time, .counted_until = final_until}).first;
  Account& account = found->second;
  account.is_in_round = true;
  if (account.last.is_deleted && !reading.is_deleted) {
    if (is_late || final_until < account.deleted_at) return;  // It was taken before the deletion.
    // A link has moved the tenant away and back.
    if (reading.totals.requests() < account.last.totals.requests()) account.last.totals = {};
  }
  reading.totals.raise_to(account.last.totals);
  if (state_.begins) {
    count_storage(account, account.last.levels, std::clamp(reading.since, final_until, reading.time));
    count_storage(account, reading.means, reading.time);
    for (std::size_t i = 0; from_ < reading.time && reading.time <= to_ && i < account.used.values.size(); ++i)
      account.used.values[i] += reading.totals.values[i] - account.last.totals.values[i];
  }
  if (reading.is_deleted && !account.last.is_deleted) account.deleted_at = state_.begins ? reading.time : 0;
  account.last = reading;
}

void UsagePeriod::count_storage(Account& account, const StorageLevels& bytes, std::int64_t until) const {
  const std::int64_t span = std::min(until, to_) - std::max(account.counted_until, from_);
  for (std::size_t i = 0; span > 0 && i < bytes.size(); ++i)
    account.byte_ms[i] += static_cast<double>(bytes[i]) * static_cast<double>(span);
  account.counted_until = std::max(account.counted_until, until);
}

ConfigMap UsagePeriod::finish(std::int64_t now) {
  constexpr double kHourMs = 3'600'000;
  const std::int64_t begin = std::max(from_, state_.begins.value_or(now));
  const std::int64_t end = std::min(to_, std::max(now, state_.final_until));
  ConfigMap result{{"from", std::to_string(std::min(begin, to_))},
                   {"to", std::to_string(std::max(end, std::min(begin, to_)))},
                   {"is_final", state_.final_until >= to_ ? "true" : "false"}};
  for (auto& [key, account] : state_.accounts) {
    count_storage(account, account.last.levels, end);
    const bool is_deleted = account.last.is_deleted && account.deleted_at <= to_;
    const bool has_existed = begin < end && account.first_time <= to_ && !(is_deleted && account.deleted_at <= from_);
    if (!state_.begins || (!has_existed && account.used == UsageTotals())) continue;
    std::string text = fmt::format("is_deleted={:d},stored.byte.hours={:.0f},remote.byte.hours={:.0f}", is_deleted,
                                   account.byte_ms[0] / kHourMs, account.byte_ms[1] / kHourMs);
    for (std::size_t i = 0; i < UsageTotals::kNames.size(); ++i)
      text += fmt::format(",{}={}", UsageTotals::kNames[i], account.used.values[i]);
    result.emplace(key, std::move(text));
  }
  return result;
}

}  // namespace muir::server
