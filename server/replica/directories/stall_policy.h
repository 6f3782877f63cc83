#pragma once

#include <chrono>
#include <optional>

#include "wire/base/clock.h"

namespace muir::server {

// Decides when a broker whose disk hangs gives up its partitions, and when it takes part again.  Does no I/O.
class StallPolicy {
 public:
  struct Situation {
    Instant::duration stall{};    // For how long the oldest work that others need has waited.
    bool has_successors = false;  // Another broker is in sync in one of the partitions of this one.
    bool is_missed = false;       // One of the partitions of this broker has no leader.
  };

  // `session`: broker.session.timeout.ms.
  explicit StallPolicy(std::chrono::milliseconds session) : session_(session) {}

  // Called many times in a session.
  void observe(const Situation& situation, Instant now);

  bool has_given_up() const { return has_given_up_; }

 private:
  void give_up(Instant now);

  const Instant::duration session_;
  bool has_given_up_ = false;
  Instant::duration calm_needed_{};  // For how long the disk must work before the broker returns.
  Instant stalled_at_{};             // When the disk was last seen to be slow.
  std::optional<Instant> returned_at_;
};

}  // namespace muir::server
