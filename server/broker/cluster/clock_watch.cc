#include "server/broker/cluster/clock_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/metadata/calls/kafka_probe.h"
#include "server/metadata/image/listener_view.h"
#include "server/runtime/troubles.h"

namespace muir::server {

std::int64_t ClockWatch::doubted_ms() const {
  const std::int64_t doubted = clock_.wall_ms() - clock_.expiry_ms();
  return doubted > ConfirmedClock::kTolerance.count() / 2 ? doubted : 0;
}

// Brokers of Apache Kafka do not tell their time, and others may all be down.  The clock then counts as it is.
Task<void> ClockWatch::run() {
  constexpr std::chrono::seconds kCheckInterval{2}, kUnwitnessedInterval{30};
  constexpr std::chrono::minutes kWaitForWitness{10};
  const Instant began = clock_.now();
  Instant next_survey = began;
  bool is_decided = false, is_witnessed = false;
  for (bool is_running = true; is_running;) {
    if (doubted_ms() > 0 || (!is_witnessed && next_survey <= clock_.now())) {
      const Survey survey = co_await read_other_clocks();
      const bool may_wait = survey.has_silent_brokers && clock_.now() < began + kWaitForWitness;
      if (survey.latest_ms || (!is_decided && !may_wait)) {
        clock_.confirm(survey.latest_ms.value_or(clock_.wall_ms()));
        is_decided = true;
      }
      is_witnessed |= survey.latest_ms.has_value();
      next_survey = clock_.now() + kUnwitnessedInterval;
    }
    const std::int64_t seconds = is_decided ? doubted_ms() / 1000 : 0;
    troubles().set(
        Job::clock, "time of day",
        seconds == 0 ? "" : fmt::format("it is {} s ahead of the other brokers, or of its earlier time", seconds));
    is_running = co_await pauses_.sleep(is_decided ? kCheckInterval : std::chrono::milliseconds{500});
  }
}

// One clock that agrees is enough.  Of two that do not, at most one is wrong.
Task<ClockWatch::Survey> ClockWatch::read_other_clocks() {
  constexpr int kWitnessesMax = 2;
  constexpr std::chrono::seconds kTimeout{3};
  const MetadataImagePtr image = metadata_.published();
  const wire::DescribeClusterRequest request = clock_request();
  Survey survey;
  int witnesses = 0;
  for (const auto& [id, broker] : image->cluster.brokers()) {
    if (id == config_.node_id) continue;
    const NodeEndpoint* const endpoint = ListenerView(*image, config_.inter_broker_listener_name).alive_endpoint(id);
    survey.has_silent_brokers |= endpoint == nullptr;
    if (endpoint == nullptr) continue;
    NodeClient& client = clients_.of({endpoint->host, endpoint->port});
    const auto response = co_await client.call<wire::DescribeClusterResponse>(request, kTimeout);
    client.disconnect();
    survey.has_silent_brokers |= !response;
    const auto time_ms = response ? clock_in(response->message) : std::nullopt;
    if (!time_ms) continue;
    survey.latest_ms = std::max(survey.latest_ms, time_ms);
    if (++witnesses == kWitnessesMax || clock_.wall_ms() - ConfirmedClock::kTolerance.count() <= *time_ms) break;
  }
  co_return survey;
}

}  // namespace muir::server
