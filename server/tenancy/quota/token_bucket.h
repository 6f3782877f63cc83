#pragma once

#include <cstdint>

#include "server/tenancy/quota/quota_type.h"

namespace muir::server {

// Kafka's TokenBucket (KIP-599): permits arrive at a rate and are kept for the length of all windows.  A new bucket is
// full.  One request may overdraw it; after that no permits are taken until it is refilled.
// Pure; the rate is passed with each call, because it may change.
class TokenBucket {
 public:
  explicit TokenBucket(QuotaWindows windows) : windows_(windows) {}

  double tokens(double rate, std::int64_t now_ms);
  void take(double permits, double rate, std::int64_t now_ms);

 private:
  double capacity(double rate) const { return rate * static_cast<double>(windows_.whole_ms()) / 1000.0; }

  QuotaWindows windows_;
  double tokens_ = 0;
  std::int64_t refilled_ms_ = 0;
  bool is_new_ = true;
};

}  // namespace muir::server
