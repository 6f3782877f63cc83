#include "server/broker/tenants/usage_history.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/carried_usage.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/channel/system_topic_creation.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "storage/log/batches/state_records.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kHistoryPause{200};
constexpr std::chrono::seconds kHistoryCommitTimeout{3};
constexpr std::chrono::seconds kHistoryRequestTimeout{5};
constexpr int kPassesLeftToFirstBroker = 15;

CallError history_failure(std::string_view why) {
  return {wire::ErrorCode::REQUEST_TIMED_OUT, fmt::format("Failed to read the usage in {}: {}", kUsageTopic, why)};
}

CallError unwritten_note() { return {wire::ErrorCode::REQUEST_TIMED_OUT, "failed to write to __muir_tenants"}; }

// Returns the offset after the batches.
Result<Offset> apply_readings(ByteView batches, UsagePeriod& period) {
  constexpr std::size_t kDecompressedBytesMax = 16 << 20;
  storage::StateRecords records(batches, kDecompressedBytesMax);
  while (const wire::RecordView* const record = records.next())
    period.apply(as_text(record->key.value_or(ByteView())), as_text(record->value.value_or(ByteView())));
  if (records.error()) return records.error();
  return records.end_offset();
}

}  // namespace

UsageHistory::UsageHistory(Services& services, const NodeDialer& dialer)
    : services_(services),
      store_(services.get<TenantStore>()),
      resolution_ms_(services.config.number("muir.tenants.usage.resolution.ms")),
      ledger_(services.config.node_id, resolution_ms_),
      client_(services.get<BrokerServices>().replicas, dialer,
              {.self = services.config.node_id,
               .listener = services.config.inter_broker_listener_name,
               .image = [&services] { return services.get<NodeServices>().publisher.published(); },
               .timeout = kHistoryRequestTimeout,
               .origin = storage::AppendOrigin::coordinator}),
      pauses_(dialer.shard()) {
  store_.set_history(*this);
}

void UsageHistory::stop() {
  pauses_.stop();
  client_.close();
}

void UsageHistory::observe() {
  if (store_.is_loaded()) ledger_.observe(store_.table(), store_.take_usage_news(), now());
}

// --- readings

Task<void> UsageHistory::run() {
  for (bool is_running = true; is_running;) {
    if (store_.is_loaded()) {
      const auto done = co_await keep_up();
      troubles().set(Job::usage_history, kUsageTopic, done ? problem_of_clock() : done.error().message);
    }
    is_running = co_await pauses_.sleep(kHistoryPause);
  }
}

Task<CallResult<>> UsageHistory::keep_up() {
  observe();
  if (client_.leader_of(partition_).topic_id.is_zero()) {
    // The cluster may have shrunk since it got its tenants.  The controller adds replicas when it grows.
    const auto brokers = std::ssize(services_.get<NodeServices>().publisher.published()->cluster.brokers());
    const auto replicas = std::min<std::int64_t>(services_.config.offsets_topic_replication_factor, brokers);
    const NewSystemTopic topic{.name = partition_.topic, .replicas = static_cast<std::int16_t>(replicas)};
    const ApiError error = co_await create_system_topic(services_.get<NodeServices>().controller, topic);
    if (error.failed()) co_return CallError{error.code, *error.message};
  }
  const auto noted = co_await store_.write(ledger_.clock_note(store_.table(), now()));
  if (!noted) co_return unwritten_note();
  const auto taken = co_await take_due_round();
  if (!taken || !ledger_.last_round()) co_return taken;
  co_return co_await store(ledger_.read_deleted(now()));
}

Task<CallResult<>> UsageHistory::take_due_round() {
  observe();
  passes_with_round_due_ = ledger_.due_round(store_.table(), now()) ? passes_with_round_due_ + 1 : 0;
  if (passes_with_round_due_ <= (ledger_.is_first_to_take_rounds(store_.table()) ? 0 : kPassesLeftToFirstBroker))
    co_return CallResult<>();
  const auto caught_up = co_await store_.catch_up();
  if (!caught_up) co_return unwritten_note();
  observe();
  const auto mark = ledger_.due_round(store_.table(), now());
  if (!mark || !store_.is_loaded()) co_return CallResult<>();
  const auto stored = co_await store(ledger_.take_round(*mark, now()));
  if (!stored) co_return stored;
  TenantRecords note(1, note_record(UsageLedger::kLastRoundNote, mark->to_string()));
  const auto noted = co_await store_.write(std::move(note));
  if (!noted) co_return unwritten_note();
  passes_with_round_due_ = 0;
  observe();
  co_return CallResult<>();
}

// Readings between two rounds get the timestamp of the last round, so that a wrong clock does not reach the time index.
Task<CallResult<>> UsageHistory::store(UsageLedger::Round round) {
  auto batches = to_batches(round.records(), round.mark ? round.mark->time : ledger_.last_round()->time);
  if (!batches) co_return CallError{wire::ErrorCode::INVALID_RECORD, batches.error().message()};
  for (OwnedBytes& batch : *batches) {
    const auto end = co_await client_.produce(partition_, batch, kHistoryCommitTimeout);
    if (!end) co_return end.error();
  }
  ledger_.note_stored(round);
  co_return CallResult<>();
}

std::string UsageHistory::problem_of_clock() const {
  constexpr std::int64_t kDifferenceMsMax = 300'000;
  if (!ledger_.last_round()) return "";
  const std::int64_t age = now().wall - ledger_.last_round()->time;
  if (-kDifferenceMsMax < age && age < resolution_ms_ + kDifferenceMsMax) return "";
  return fmt::format("the last reading is {} s {} the clock of this broker; check the clocks of all brokers",
                     std::abs(age) / 1000, age < 0 ? "ahead of" : "behind");
}

Task<void> UsageHistory::store_before_stop() {
  observe();
  if (ledger_.last_round() && store_.table().brokers().running.size() == 1)
    static_cast<void>(co_await store(ledger_.read_now("", now())));  // The next round has the same counters.
}

// --- queries

Task<CallResult<ConfigMap>> UsageHistory::query_in_turn(UsagePeriod period) {
  constexpr std::chrono::seconds kTurnWaitMax{5};
  constexpr int kPausesPerQuery = 9;
  const std::string tenant = period.tenant();
  for (const Instant deadline = services_.clock.now() + kTurnWaitMax;;) {
    std::erase_if(next_queries_, [this](const auto& next) { return next.second <= services_.clock.now(); });
    if (!has_query_of_tenant_ && !next_queries_.contains(tenant)) break;
    const bool is_running = co_await pauses_.sleep(kHistoryPause);
    if (!is_running || services_.clock.now() >= deadline)
      co_return CallError{wire::ErrorCode::THROTTLING_QUOTA_EXCEEDED,
                          "Too many periods are requested. Try again later"};
  }
  has_query_of_tenant_ = true;
  const Instant began = services_.clock.now();
  auto result = co_await query(std::move(period));
  has_query_of_tenant_ = false;
  next_queries_[tenant] = services_.clock.now() + kPausesPerQuery * (services_.clock.now() - began);
  co_return result;
}

Task<CallResult<ConfigMap>> UsageHistory::query(UsagePeriod period, bool is_for_tenant) {
  if (is_for_tenant) co_return co_await query_in_turn(std::move(period));
  if (queries_ == kQueriesMax) co_return history_failure("too many periods are being computed");
  ++queries_;
  auto result = co_await add_up(std::move(period));
  --queries_;
  co_return result;
}

// Each day has a round with all tenants, unless no broker ran.
Task<CallResult<ConfigMap>> UsageHistory::add_up(UsagePeriod wanted) {
  const Instant deadline = services_.clock.now() + kQueryTimeMax;
  observe();
  while (!ledger_.last_round()) {
    const bool is_running = co_await pauses_.sleep(kHistoryPause);
    if (!is_running || services_.clock.now() >= deadline) co_return history_failure("it has no reading yet");
  }
  const std::int64_t from = std::min(wanted.from(), ledger_.last_round()->time);
  const auto oldest = co_await client_.list_offset(partition_, 0);
  if (!oldest) co_return history_failure(oldest.error().message);
  for (std::int64_t lead = 2 * kUsageDayMs;; lead *= 8) {
    const auto first = co_await client_.list_offset(partition_, std::max<std::int64_t>(from - lead, 0));
    if (!first) co_return history_failure(first.error().message);
    UsagePeriod period = wanted;
    const auto has_read_all = co_await read_from(*first, period, deadline);
    if (!has_read_all) co_return history_failure(has_read_all.error().message);
    if (from > lead && *first != *oldest && period.begins().value_or(from + 1) > from) continue;
    observe();
    const UsageLedger::Round present = *has_read_all ? ledger_.read_now(period.tenant(), now()) : UsageLedger::Round();
    std::int64_t end = std::min(now().wall, ledger_.last_round()->time + resolution_ms_);
    for (const auto& [key, reading] : present.readings) end = std::max(end, reading.time);
    const auto finish = [&] {
      for (const auto& [key, reading] : present.readings) period.apply(key, reading.to_string());
      return period.finish(end);
    };
    ConfigMap result = co_await services_.pool.run(finish);
    if (std::string gaps = usage_gaps_in(store_.table(), wanted.from(), wanted.to()); !gaps.empty())
      result["gap"] = std::move(gaps);
    co_return result;
  }
}

// Returns whether it has read to the end of the topic.
Task<CallResult<bool>> UsageHistory::read_from(Offset first, UsagePeriod& period, Instant deadline) {
  // A new leader tells the end only when it knows all committed records.
  const auto end = co_await client_.list_offset(partition_, kLatestTimestamp);
  if (!end) co_return end.error();
  for (Offset next = first; next != kNoOffset && next < *end;) {
    if (!period.needs_more()) co_return false;
    const auto fetched = co_await client_.fetch(partition_, next, std::chrono::milliseconds{0});
    if (!fetched) co_return fetched.error();
    const auto apply = [&] { return apply_readings(fetched->batches, period); };
    const auto after = co_await services_.pool.run(apply);
    if (!after) co_return CallError{.message = after.error().message()};
    if (*after <= next) co_return CallError{.message = "its leader has changed; try again"};
    if (period.is_too_large() || services_.clock.now() >= deadline)
      co_return CallError{.message = "the period has too many readings; ask for shorter periods, and add them"};
    next = *after;
  }
  co_return true;
}

}  // namespace muir::server
