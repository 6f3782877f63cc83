#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "wire/base/clock.h"

namespace muir::server {

// Counts the audit lines of each tenant in the current second.  Each kind has a count of its own, so that neither
// allowed access nor the failed logins that anybody can cause displace denials.  Used from every thread.
class TenantLineCounts {
 public:
  enum class Kind : std::uint8_t { denied, allowed, login, failed_login, refused_change, limited_change };

  // Counts one line.  Returns the number of such lines in this second, with this one.
  std::uint32_t add(const std::string& tenant, Kind kind, Instant now) {
    const auto second = std::chrono::floor<std::chrono::seconds>(now);
    const std::lock_guard lock(mutex_);
    if (second > second_) {
      second_ = second;
      counts_.clear();
    }
    return ++counts_[tenant][static_cast<std::size_t>(kind)];
  }

 private:
  std::mutex mutex_;
  Instant second_{};
  std::map<std::string, std::array<std::uint32_t, 6>> counts_;
};

}  // namespace muir::server
