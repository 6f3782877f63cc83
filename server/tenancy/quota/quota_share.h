#pragma once

#include <cstdint>
#include <memory>

#include "server/runtime/shard.h"
#include "server/tenancy/quota/quota_sensors.h"
#include "wire/base/task.h"

namespace muir::server {

// One shard's share of an entity's quota.  The entity's sensor lives on one shard, its home, and only that shard
// counts.  Other shards add up what their clients use until it reaches a lease, and then report it in one message (ADR
// 090).  This needs no lock, and a fast client does not cause a message per request.
// All shards together have at most kLeaseMs of the quota unreported.
// Owner: ShardQuotas; used on its shard.
class QuotaShare {
 public:
  static constexpr double kLeaseMs = 10;

  // `sensors` belong to `home` and outlive this.  `other_shards`: the number of shards that share the lease.
  QuotaShare(QuotaEntity entity, Shard& home, QuotaSensors& sensors, std::size_t other_shards)
      : entity_(std::move(entity)), home_(home), sensors_(sensors), other_shards_(other_shards) {}

  const QuotaEntity& entity() const { return entity_; }
  Instant last_used() const { return last_used_; }

  // Records `value` and returns the throttle time in milliseconds.
  Task<std::int64_t> record(double value, double bound);

  // Removes the last recorded value, because its response is not sent.
  Task<void> take_back(double value, double bound);

  // Records that this quota throttles a client for `throttle_ms`.
  Task<void> throttled(std::int64_t throttle_ms);

 private:
  struct Report {
    double value = 0;
    double bound = 0;
    bool needs_throttle_time = true;  // False: only record the value.
  };

  bool is_at_home() const { return Shard::current() == &home_; }
  double lease(double bound) const { return bound * kLeaseMs / 1000 / static_cast<double>(other_shards_); }
  QuotaSensor& sensor(std::int64_t now_ms);
  std::int64_t record_at_home(Report report);
  Task<std::int64_t> report_home(Report report);

  const QuotaEntity entity_;
  Shard& home_;
  QuotaSensors& sensors_;
  const std::size_t other_shards_;
  double unreported_ = 0;
  Instant last_used_{};
  std::shared_ptr<QuotaSensor> sensor_;  // The sensor on home_, used only there; null until the first report.
};

}  // namespace muir::server
