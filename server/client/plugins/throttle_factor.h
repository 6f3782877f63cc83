#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/config/static_quota_config.h"
#include "wire/base/clock.h"

namespace muir::server {

// The file system of one log directory.
struct Volume {
  std::int32_t broker = 0;
  std::string log_dir;
  std::int64_t total_bytes = 0;
  std::int64_t available_bytes = 0;
};

// Decides by which factor the produce rate is multiplied: 0 while a volume of the cluster is at its limit, and else 1.
// A volume that is no longer observed counts until its observation expires, so a restart of its broker changes nothing.
// Pure.
class ThrottleFactor {
 public:
  // `config` outlives this.  The start counts as an observation without full volumes.
  ThrottleFactor(const DiskGuardConfig& config, Instant now) : config_(config), observed_at_(now) {}

  // Takes the volumes of all running brokers.
  void observe(const std::vector<Volume>& volumes, Instant now);

  // Changes to the fallback if the last observation has expired.
  void expire(Instant now);

  double value() const;
  bool is_fallback() const { return is_fallback_; }

  // Returns one of the volumes at their limit, or null.
  const Volume* full_volume() const { return full_.empty() ? nullptr : &full_.begin()->second.volume; }

 private:
  struct Observed {
    Volume volume;
    Instant at;
  };

  bool is_full(const Volume& volume) const;

  const DiskGuardConfig& config_;
  Instant observed_at_;
  bool is_fallback_ = false;
  std::map<std::pair<std::int32_t, std::string>, Observed> full_;  // By broker and log directory.
};

}  // namespace muir::server
