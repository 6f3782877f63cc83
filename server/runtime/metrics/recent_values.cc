#include "server/runtime/metrics/recent_values.h"

#include <utility>

namespace muir::server {

void RecentValues::begin(Instant now) {
  now_ = now;
  is_remembering_ = now - newer_.time >= kWindowMin;
  if (is_remembering_) older_ = std::exchange(newer_, {now, {}, {}});
}

double RecentValues::rate(const std::string& key, double value) {
  if (is_remembering_) newer_.numbers[key] = value;
  const auto earlier = older_.numbers.find(key);
  if (earlier != older_.numbers.end() && earlier->second <= value) value -= earlier->second;
  const std::chrono::duration<double> window = now_ - older_.time;
  return window.count() > 0 ? value / window.count() : 0;
}

Histogram RecentValues::gain(const std::string& key, const Histogram& value) {
  if (is_remembering_) newer_.histograms[key] = value;
  Histogram gain = value;
  if (const auto earlier = older_.histograms.find(key); earlier != older_.histograms.end()) gain -= earlier->second;
  return gain;
}

}  // namespace muir::server
