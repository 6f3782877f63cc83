#pragma once

#include <cstdint>

#include "server/tenancy/quota/quota_entity.h"
#include "server/tenancy/quota/sampled_rate.h"
#include "server/tenancy/quota/token_bucket.h"

namespace muir::server {

// Measures how much one entity has used of one quota.  All its connections record here, and receive the time for which
// they are throttled.
// The limit is passed with each call, so that a changed quota applies immediately.
// Pure.  Owner: the QuotaSensors that created it; used on their shard.
class QuotaSensor {
 public:
  QuotaSensor(QuotaEntity entity, QuotaWindows windows, std::int64_t now_ms);

  const QuotaEntity& entity() const { return entity_; }

  // Records `value` and returns the throttle time in milliseconds; 0 means no throttling.  For byte rates it can exceed
  // the length of all windows; for request time it is at most one window, as in Kafka.
  std::int64_t record(double value, double bound, std::int64_t now_ms);

  // Records `value` without calculating a throttle time.  A negative value removes an earlier one that did not take
  // effect.
  void record_only(double value, double bound, std::int64_t now_ms);

  // Records a controller mutation.  Strict mode refuses it, and takes no permits, while the bucket is overdrawn.
  // Permissive mode always takes the permits.  In both modes `throttle_ms` is the time until the bucket is no longer
  // overdrawn.
  struct Mutation {
    bool is_refused = false;
    std::int64_t throttle_ms = 0;
  };
  enum class Mode { strict, permissive };
  Mutation mutate(double permits, Mode mode, double bound, std::int64_t now_ms);

  // Records that a client was throttled for this time.
  void throttled(std::int64_t throttle_ms, std::int64_t now_ms);

  // The values of Kafka's metrics for the entity.
  struct Metrics {
    double bound = 0;
    double rate = 0;           // byte-rate, request-time, mutation-rate
    double tokens = 0;         // tokens; only for controller_mutation.
    double throttle_time = 0;  // throttle-time: the average throttle time in milliseconds.
  };
  Metrics metrics(std::int64_t now_ms);

  std::int64_t last_used_ms() const { return last_used_ms_; }

 private:
  bool is_of_mutations() const { return entity_.type == QuotaType::controller_mutation; }

  const QuotaEntity entity_;
  const QuotaWindows windows_;
  SampledRate rate_;
  TokenBucket bucket_;  // For controller mutations.
  SampledRate throttle_sum_;
  SampledRate throttle_count_;
  double bound_ = 0;
  std::int64_t last_used_ms_ = 0;
};

}  // namespace muir::server
