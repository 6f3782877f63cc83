#include "server/broker/tenants/usage_ledger.h"

#include <algorithm>
#include <cmath>
#include <functional>

#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

std::string clock_note_id(std::int32_t node_id) { return fmt::format("clock.{}", node_id); }

std::optional<std::int64_t> noted_clock_of(const TenantTable& table, std::int32_t node_id) {
  const auto found = table.notes().find(clock_note_id(node_id));
  return found == table.notes().end() ? std::nullopt : parse_non_negative<std::int64_t>(found->second);
}

// Returns the time that more than half of the clocks have reached.  Earlier releases note none.
std::optional<std::int64_t> agreed_time(const TenantTable& table) {
  std::vector<std::int64_t> times;
  for (const std::int32_t node_id : table.brokers().running)
    if (const auto time = noted_clock_of(table, node_id)) times.push_back(*time);
  std::ranges::sort(times, std::greater());
  return times.empty() ? std::nullopt : std::optional(times[times.size() / 2]);
}

double milliseconds_between(Instant from, Instant to) {
  return std::chrono::duration<double, std::milli>(to - from).count();
}

}  // namespace

TenantRecords UsageLedger::Round::records() const {
  TenantRecords all;
  if (has_all) all.push_back({std::string(RoundMark::kBeginKey), mark->to_string()});
  for (const auto& [key, reading] : readings) all.push_back({key, reading.to_string()});
  if (mark) all.push_back({std::string(RoundMark::kEndKey), mark->to_string()});
  return all;
}

bool UsageLedger::Account::is_stored() const {
  return stored && stored->totals == present.totals && stored->levels == present.levels &&
         stored->is_deleted == present.is_deleted;
}

void UsageLedger::Account::advance(Instant now) {
  for (std::size_t i = 0; i < byte_ms.size(); ++i)
    byte_ms[i] += static_cast<double>(present.levels[i]) * milliseconds_between(advanced_at, now);
  advanced_at = now;
}

// Tenants come first: a broker that was cut off must date their removal by the last round that it had known.
void UsageLedger::observe(const TenantTable& table, const TenantTable::UsageNews& news, Now now) {
  for (const std::string& name : news.names) observe_tenant(name, table, news, now);
  const auto note = table.notes().find(kLastRoundNote);
  const auto round = note == table.notes().end() ? std::nullopt : RoundMark::parse(note->second);
  const bool is_new = !observed_since_ || (round && (!last_round_ || last_round_->time != round->time));
  if (round) last_round_ = round;
  if (!is_new) return;
  observed_since_ = now.steady;
  for (auto& [name, account] : accounts_) {
    account.byte_ms = {};
    account.advanced_at = now.steady;
  }
}

void UsageLedger::observe_tenant(const std::string& name, const TenantTable& table, const TenantTable::UsageNews& news,
                                 Now now) {
  const TenantTable::Entry* const entry = table.find(name);
  const std::string key = entry == nullptr ? "" : name + "/" + entry->cluster_id;
  if (const auto former = accounts_.find(name); former != accounts_.end() && former->second.key != key) {
    Account& account = former->second;
    if (const auto last = news.removed.find(account.key); last != news.removed.end())
      account.present.totals.raise_to(UsageTotals::of(last->second));
    account.advance(now.steady);
    account.present = {.is_deleted = true, .totals = account.present.totals};
    if (last_round_ && !account.is_stored() && removed_.size() < kRemovedMax)
      removed_[account.key] = read(account, time_between_rounds(now), now.steady);
    accounts_.erase(former);
    deleted_.erase(name);
  }
  if (entry == nullptr) return;
  Account& account = accounts_.try_emplace(name, Account{.key = key, .advanced_at = now.steady}).first->second;
  const UsageFigures usage = entry->total_usage();
  account.advance(now.steady);
  account.present.totals.raise_to(UsageTotals::of(usage));
  account.present.is_deleted = entry->is_deleted();
  account.present.levels = {std::max<std::int64_t>(usage.stored_bytes, 0),
                            std::max<std::int64_t>(usage.remote_bytes, 0)};
  if (!observed_since_) account.at_start = account.present.totals;
  if (!account.present.is_deleted) return;
  account.present.levels = {};
  deleted_.insert(name);
}

TenantRecords UsageLedger::clock_note(const TenantTable& table, Now now) const {
  const std::int64_t reached = now.wall - now.wall % resolution_;
  if (noted_clock_of(table, self_) == reached) return {};
  return {note_record(clock_note_id(self_), std::to_string(reached))};
}

// The time goes back only to undo a jump, after a clock that was far ahead has been corrected.
std::optional<RoundMark> UsageLedger::due_round(const TenantTable& table, Now now) const {
  const auto time = agreed_time(table);
  if (!time || !clock_note(table, now).empty()) return std::nullopt;
  if (!last_round_) return RoundMark{*time, self_, *time};
  const RoundMark& last = *last_round_;
  if (*time >= next_time())
    return RoundMark{*time, self_, *time - last.time > kUsageDayMs ? last.time : last.time_before_jump};
  const bool is_undone = last.time_before_jump < *time && std::max(*time, now.wall) < last.time - kUsageDayMs;
  return is_undone ? std::optional(RoundMark{*time, self_, *time}) : std::nullopt;
}

bool UsageLedger::is_first_to_take_rounds(const TenantTable& table) const {
  const auto comes_before = [&](std::int32_t node_id) { return node_id < self_ && noted_clock_of(table, node_id); };
  return std::ranges::none_of(table.brokers().running, comes_before);
}

std::int64_t UsageLedger::next_time() const {
  return last_round_->time - last_round_->time % resolution_ + resolution_;
}

std::int64_t UsageLedger::time_between_rounds(Now now) const {
  return std::clamp(now.wall, last_round_->time + 1, next_time());
}

UsageReading UsageLedger::read(Account account, std::int64_t time, Instant now) const {
  account.advance(now);
  const double span = milliseconds_between(*observed_since_, now);
  UsageReading reading = account.present;
  reading.time = time;
  reading.since = std::max<std::int64_t>(time - std::llround(span), 0);
  for (std::size_t i = 0; i < reading.means.size(); ++i)
    reading.means[i] = span > 0 ? std::llround(account.byte_ms[i] / span) : reading.levels[i];
  return reading;
}

// Usage that no round has read belongs to the time after the last round: a broker would have taken any later one.
UsageLedger::Round UsageLedger::take_round(const RoundMark& mark, Now now) const {
  const bool continues = last_round_ && own_round_ == last_round_ && last_round_->time < mark.time &&
                         last_round_->time / kUsageDayMs == mark.time / kUsageDayMs;
  Round round{.readings = removed_, .mark = mark, .has_all = !continues};
  const std::int64_t time = last_round_ ? std::min(next_time(), mark.time) : mark.time;
  for (const auto& [name, account] : accounts_) {
    UsageReading reading = read(account, time, now.steady);
    if (!last_round_) reading.totals = account.at_start.value_or(UsageTotals());
    if (round.has_all || !account.is_stored() || reading.means != reading.levels) round.readings[account.key] = reading;
  }
  return round;
}

UsageLedger::Round UsageLedger::read_now(std::string_view name, Now now) const {
  Round round{.readings = removed_};
  for (const auto& [one, account] : accounts_)
    if (name.empty() || name == one) round.readings[account.key] = read(account, time_between_rounds(now), now.steady);
  return round;
}

UsageLedger::Round UsageLedger::read_deleted(Now now) const {
  Round round{.readings = removed_};
  for (const std::string& name : deleted_) {
    const Account& account = accounts_.at(name);
    if (!account.is_stored()) round.readings[account.key] = read(account, time_between_rounds(now), now.steady);
  }
  return round;
}

void UsageLedger::note_stored(const Round& round) {
  if (round.mark) own_round_ = round.mark;
  for (const auto& [key, reading] : round.readings) {
    const auto removed = removed_.find(key);
    if (removed != removed_.end() && reading.is_deleted && removed->second.totals == reading.totals)
      removed_.erase(removed);
    const auto found = accounts_.find(std::string_view(key).substr(0, key.find('/')));
    if (found != accounts_.end() && found->second.key == key) found->second.stored = reading;
  }
}

bool UsageLedger::has_stored(const std::string& name, const TenantTable::Entry& entry) const {
  const auto found = accounts_.find(name);
  if (found == accounts_.end() || !found->second.stored || !found->second.stored->is_deleted) return false;
  UsageTotals totals = found->second.stored->totals;
  totals.raise_to(UsageTotals::of(entry.total_usage()));
  return totals == found->second.stored->totals;
}

}  // namespace muir::server
