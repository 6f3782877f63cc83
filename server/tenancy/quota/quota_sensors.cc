#include "server/tenancy/quota/quota_sensors.h"

namespace muir::server {
namespace {

constexpr std::int64_t kLookIntervalMs = 60'000;

}  // namespace

std::shared_ptr<QuotaSensor> QuotaSensors::get(const QuotaEntity& entity, std::int64_t now_ms) {
  const auto found = sensors_.find(entity);
  if (found != sensors_.end()) return found->second;
  // Removes unused sensors.  Visiting all sensors is expensive, so it happens at most once a minute, or once per window
  // if there is no room.
  const bool is_full = sensors_.size() >= entities_max_;
  if (now_ms >= looked_ms_ + (is_full ? windows_.window_ms : kLookIntervalMs)) {
    looked_ms_ = now_ms;
    const std::int64_t age_ms = is_full ? windows_.whole_ms() : kExpiryMs;
    std::erase_if(sensors_, [&](const auto& item) {
      return item.second.use_count() == 1 && now_ms - item.second->last_used_ms() >= age_ms;
    });
  }
  const bool has_room = sensors_.size() < entities_max_;
  const QuotaEntity& key = has_room ? entity : overflow_of(entity.type);
  auto& sensor = sensors_[key];
  if (!sensor) sensor = std::make_shared<QuotaSensor>(key, windows_, now_ms);
  return sensor;
}

std::vector<std::shared_ptr<QuotaSensor>> QuotaSensors::all() const {
  std::vector<std::shared_ptr<QuotaSensor>> list;
  list.reserve(sensors_.size());
  for (const auto& [entity, sensor] : sensors_) list.push_back(sensor);
  return list;
}

}  // namespace muir::server
