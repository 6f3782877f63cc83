#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {

RequestMetrics& RequestMetrics::operator+=(const RequestMetrics& other) {
  for (const auto& [version, count] : other.by_version) by_version[version] += count;
  for (const auto& [error, count] : other.by_error) by_error[error] += count;
  measures += other.measures;
  return *this;
}

ChannelMetrics& ShardMetrics::listener(std::string_view name) {
  const auto found = listeners.find(name);
  return found != listeners.end() ? found->second : listeners[std::string(name)];
}

}  // namespace muir::server
