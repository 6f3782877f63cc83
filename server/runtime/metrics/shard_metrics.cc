#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {

RequestMetrics& RequestMetrics::operator+=(const RequestMetrics& other) {
  for (const auto& [version, count] : other.by_version) by_version[version] += count;
  for (const auto& [error, count] : other.by_error) by_error[error] += count;
  measures += other.measures;
  return *this;
}

CoordinatorMetrics& CoordinatorMetrics::operator+=(const CoordinatorMetrics& other) {
  events += other.events;
  levels += other.levels;
  measures += other.measures;
  return *this;
}

UpstreamMetrics& UpstreamMetrics::operator+=(const UpstreamMetrics& other) {
  events += other.events;
  response_times += other.response_times;
  return *this;
}

UpstreamMetrics& ShardMetrics::upstream(const std::string& listener_name, const std::string& broker) {
  const bool fits = upstreams.size() < kUpstreamsMax || upstreams.contains({listener_name, broker});
  return upstreams[{listener_name, fits ? broker : "other"}];
}

ChannelMetrics& ShardMetrics::listener(std::string_view name) {
  const auto found = listeners.find(name);
  return found != listeners.end() ? found->second : listeners[std::string(name)];
}

}  // namespace muir::server
