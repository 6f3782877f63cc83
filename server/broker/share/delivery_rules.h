#pragma once

#include <chrono>
#include <cstdint>

namespace muir::server {

// The settings of a share group that decide how its records are delivered.  They may change at any time.
struct DeliveryRules {
  std::chrono::milliseconds lock_duration{30'000};  // share.record.lock.duration.ms
  std::int32_t delivery_count_limit = 5;            // share.delivery.count.limit
  std::int32_t record_locks_max = 2000;             // share.partition.max.record.locks
  bool may_renew = true;                            // share.renew.acknowledge.enable
  bool has_dead_letter_queue = false;               // errors.deadletterqueue.topic.name, with share.version 2
};

}  // namespace muir::server
