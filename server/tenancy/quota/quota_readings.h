#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/tenancy/quota/quota_sensor.h"

namespace muir::server {

// The values of quota sensors for one scrape.  Clients choose their ids, so only a limited number is kept: first those
// that are throttled longest, then those that use the largest part of their quota.
// Pure.  Owner: one scrape, which passes it from shard to shard.
class QuotaReadings {
 public:
  static constexpr std::size_t kEntitiesMax = 1000;  // Of each type of quota.
  static constexpr std::size_t kNameBytesMax = 512;  // Of a user and a client id together.

  struct Reading {
    QuotaEntity entity;
    QuotaSensor::Metrics metrics;
  };

  // Reads a sensor on its shard.  Ignores it if it has been idle for QuotaSensors::kExpiryMs.
  void add(QuotaSensor& sensor, std::int64_t now_ms);

  // The order is arbitrary.
  const std::vector<Reading>& of(QuotaType type) const { return heaps_[static_cast<std::size_t>(type)]; }

  // Returns how many sensors were left out because of the two limits.
  std::size_t omitted() const { return omitted_; }

  bool is_empty() const;

 private:
  std::array<std::vector<Reading>, kQuotaTypes> heaps_;  // The least busy entity is at the front.
  std::size_t omitted_ = 0;
};

}  // namespace muir::server
