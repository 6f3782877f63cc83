#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

// Chooses the producers of a tenant that a broker removes before they expire, to make room in max.state.bytes.  Pure.
namespace muir::server {

// The state of a tenant on one broker, in bytes.
struct StateLevel {
  bool is_half_full() const { return used > limit / 20 * 9; }
  bool is_nearly_full() const { return used > limit / 10 * 9; }

  std::int64_t used = 0;
  std::int64_t of_producers = 0;
  std::int64_t limit = 0;
};

// The idle times of the producers without an open transaction, in ranges of 9 %.
class IdleProducers {
 public:
  // No client repeats a batch after this time.
  static constexpr std::chrono::milliseconds kLongIdle = std::chrono::minutes(15);
  // A producer with less is in use, and stays.
  static constexpr std::chrono::milliseconds kIdleMin = std::chrono::seconds(5);

  void add(std::int64_t idle_ms);

  // Returns the idle time from which producers are to be removed, or nothing.  Those with kLongIdle make room for fetch
  // sessions, others only for what clients cannot do without.
  std::optional<std::int64_t> idle_ms_to_remove(const StateLevel& level) const;

 private:
  std::optional<std::int64_t> idle_ms_that_frees(std::int64_t bytes, std::chrono::milliseconds idle_min) const;

  std::array<std::int64_t, 160> counts_{};  // From kIdleMin to 60 days.
};

}  // namespace muir::server
