#include "server/runtime/metrics/traffic_history.h"

#include <utility>

namespace muir::server {

std::shared_ptr<const TrafficHistory::Snapshot> TrafficHistory::get() const {
  const std::lock_guard lock(mutex_);
  return snapshot_;
}

void TrafficHistory::begin() { publish({}); }

void TrafficHistory::add(const TrafficPoint& point, Topics topics) {
  Snapshot next{get()->points, std::move(topics)};
  // There are later points if the clock was set back.
  std::erase_if(next.points, [&point](const TrafficPoint& old) {
    return old.time_ms >= point.time_ms || old.time_ms <= point.time_ms - kLength.count();
  });
  next.points.push_back(point);
  publish(std::move(next));
}

void TrafficHistory::publish(Snapshot next) {
  auto other = std::make_shared<const Snapshot>(std::move(next));
  const std::lock_guard lock(mutex_);
  snapshot_.swap(other);
}

}  // namespace muir::server
