#include "server/tenancy/quota/quota_readings.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "server/tenancy/quota/quota_sensors.h"

namespace muir::server {
namespace {

std::pair<double, double> rank_of(const QuotaReadings::Reading& reading) {
  const QuotaSensor::Metrics& metrics = reading.metrics;
  return {metrics.throttle_time, metrics.bound > 0 ? metrics.rate / metrics.bound : 0};
}

}  // namespace

void QuotaReadings::add(QuotaSensor& sensor, std::int64_t now_ms) {
  if (now_ms - sensor.last_used_ms() >= QuotaSensors::kExpiryMs) return;
  const QuotaEntity& entity = sensor.entity();
  if (entity.user.size() + entity.client_id.size() > kNameBytesMax) {
    ++omitted_;
    return;
  }
  std::vector<Reading>& heap = heaps_[static_cast<std::size_t>(entity.type)];
  heap.push_back({entity, sensor.metrics(now_ms)});
  std::ranges::push_heap(heap, std::greater(), rank_of);
  if (heap.size() <= kEntitiesMax) return;
  std::ranges::pop_heap(heap, std::greater(), rank_of);
  heap.pop_back();
  ++omitted_;
}

bool QuotaReadings::is_empty() const {
  return omitted_ == 0 && std::ranges::all_of(heaps_, [](const auto& heap) { return heap.empty(); });
}

}  // namespace muir::server
