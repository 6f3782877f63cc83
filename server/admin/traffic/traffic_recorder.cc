#include "server/admin/traffic/traffic_recorder.h"

#include <system_error>
#include <utility>
#include <vector>

#include <pthread.h>

#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/metrics/traffic_history.h"
#include "wire/base/process_singleton.h"
#include "wire/base/stoppable_sleep.h"
#include "wire/schema/api_key.h"

namespace muir::server {
namespace {

constexpr std::int64_t kIntervalMs = TrafficHistory::kInterval.count();

struct TrafficCounts {
  Instant time{};
  TopicMetrics all{};
  std::unordered_map<Uuid, TopicMetrics> topics;
  Histogram produces;
  Histogram fetches;  // Without those of followers.
};

using CountsOfTopics = std::vector<std::pair<Uuid, TopicMetrics>>;

// The topics are only copied here, and added up outside of the shard.
Task<void> read_shard(TrafficCounts& counts, CountsOfTopics& topics) {
  const ShardMetrics& metrics = *shard_metrics();
  counts.all += metrics.all_topics;
  topics.assign(metrics.topics.begin(), metrics.topics.end());
  for (const auto& [kind, requests] : metrics.requests) {
    const auto api = static_cast<wire::ApiKey>(kind.api_key);
    if (api == wire::ApiKey::PRODUCE) counts.produces += requests.measures[RequestMeasure::total];
    if (api == wire::ApiKey::FETCH && !kind.is_from_follower)
      counts.fetches += requests.measures[RequestMeasure::total];
  }
  co_return;
}

TrafficCounts read_counts(const MetricSources& sources) {
  TrafficCounts counts;
  CountsOfTopics topics;
  for (Shard* const shard : sources.services.shards) {
    sources.run_on(*shard, [&] { return read_shard(counts, topics); });
    for (const auto& [id, counted] : topics) counts.topics[id] += counted;
  }
  counts.time = sources.services.clock.now();
  return counts;
}

TrafficRates rates_between(const TopicMetrics& before, const TopicMetrics& now, std::chrono::duration<double> time) {
  const auto rate = [&](TopicEvent event) {
    return now[event] > before[event] ? static_cast<double>(now[event] - before[event]) / time.count() : 0;
  };
  return {rate(TopicEvent::bytes_in), rate(TopicEvent::bytes_out), rate(TopicEvent::messages_in)};
}

void add_to_history(const TrafficCounts& before, const TrafficCounts& now, std::int64_t time_ms) {
  const auto elapsed = now.time - before.time;
  TrafficHistory::Topics topics;
  for (const auto& [id, counted] : now.topics) {
    const auto old = before.topics.find(id);
    const auto rates = rates_between(old == before.topics.end() ? TopicMetrics{} : old->second, counted, elapsed);
    if (rates != TrafficRates{}) topics[id] = rates;
  }
  Histogram produces = now.produces, fetches = now.fetches;
  produces -= before.produces;
  fetches -= before.fetches;
  const TrafficPoint point{
      time_ms,
      rates_between(before.all, now.all, elapsed),
      {produces.quantile(0.5), produces.quantile(0.99), fetches.quantile(0.5), fetches.quantile(0.99)}};
  process_singleton<TrafficHistory>().add(point, std::move(topics));
}

std::chrono::milliseconds rest_of_interval(const Clock& clock) {
  constexpr std::int64_t kExtraMs = 20;  // Makes sure that the wall clock has reached the next interval.
  return std::chrono::milliseconds(kIntervalMs - clock.wall_ms() % kIntervalMs + kExtraMs);
}

}  // namespace

void TrafficRecorder::start() {
  process_singleton<TrafficHistory>().begin();
  try {
    thread_ = std::jthread([this](const std::stop_token& stop) { record(stop); });
  } catch (const std::system_error& error) {
    log_warn("Failed to start the thread that records traffic for the console", field("why", error.what()));
  }
}

void TrafficRecorder::record(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "traffic");
  TrafficCounts before{.time = sources_.services.clock.now()};
  while (sleep_unless_stopped(rest_of_interval(sources_.services.clock), stop)) {
    TrafficCounts now = read_counts(sources_);
    add_to_history(before, now, sources_.services.clock.wall_ms() / kIntervalMs * kIntervalMs);
    before = std::move(now);
  }
}

}  // namespace muir::server
