#include "server/net/response_times.h"

#include <algorithm>
#include <span>

#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {

ResponseTimes::~ResponseTimes() { change_level(Level::unsent_responses, -std::ssize(unsent_)); }

void ResponseTimes::add(const ResponseTiming& timing) {
  if (shard_metrics() == nullptr) return;
  unsent_.push_back({timing});
  change_level(Level::unsent_responses, 1);
}

void ResponseTimes::begin_sending(const Clock& clock) {
  if (unsent_.empty()) return;
  const Instant now = clock.now();
  for (Unsent& response : unsent_) {
    if (response.sending_since == Instant{}) response.sending_since = now;
  }
}

void ResponseTimes::end_sending(std::size_t count, const Clock& clock) {
  const auto ended = std::span(unsent_).first(std::min(count, unsent_.size()));
  if (ended.empty()) return;
  const Instant now = clock.now();
  for (const auto& [timing, sending_since] : ended) {
    if (timing.metrics == nullptr) continue;
    const Instant since = sending_since == Instant{} ? now : sending_since;
    timing.metrics->measures[RequestMeasure::response_queue].add(microseconds_of(since - timing.ready));
    timing.metrics->measures[RequestMeasure::response_send].add(microseconds_of(now - since));
    timing.metrics->measures[RequestMeasure::total].add(microseconds_of(now - timing.began));
  }
  change_level(Level::unsent_responses, -std::ssize(ended));
  unsent_.erase(unsent_.begin(), unsent_.begin() + std::ssize(ended));
}

}  // namespace muir::server
