#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/tenancy/quota/quota_sensor.h"

namespace muir::server {

// The sensors of one shard.  A sensor is removed when its entity has been inactive for an hour, as in Kafka, and no
// other object refers to it.  At `entities_max` sensors, those with empty windows are removed, which loses no
// information.  New entities that find no room share one more sensor per quota type.
// Pure.  Owner: its shard.
class QuotaSensors {
 public:
  static constexpr std::int64_t kExpiryMs = 3'600'000;
  static constexpr std::size_t kEntitiesMax = 50'000;

  explicit QuotaSensors(QuotaWindows windows, std::size_t entities_max = kEntitiesMax)
      : windows_(windows), entities_max_(entities_max) {}

  // Returns the entity for all clients that found no room.  It cannot be the entity of a client, because every user has
  // a name.
  static QuotaEntity overflow_of(QuotaType type) { return {type, {}, {}}; }

  // Never null.
  std::shared_ptr<QuotaSensor> get(const QuotaEntity& entity, std::int64_t now_ms);

  std::size_t size() const { return sensors_.size(); }

  // Returns a copy of the list, so that the caller can yield to the event loop between two sensors.
  std::vector<std::shared_ptr<QuotaSensor>> all() const;

 private:
  const QuotaWindows windows_;
  const std::size_t entities_max_;
  std::unordered_map<QuotaEntity, std::shared_ptr<QuotaSensor>> sensors_;
  std::int64_t looked_ms_ = std::numeric_limits<std::int64_t>::min() / 2;
};

}  // namespace muir::server
