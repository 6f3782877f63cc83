#include "server/replica/directories/stall_policy.h"

#include <algorithm>

namespace muir::server {
namespace {

// In sessions.  A disk that hangs again so soon has to work twice as long as before, up to the limit.
constexpr int kRelapseSessions = 10;
constexpr int kCalmSessionsMax = 4;

}  // namespace

void StallPolicy::observe(const Situation& situation, Instant now) {
  if (!has_given_up_) {
    if (situation.stall >= session_ && situation.has_successors) give_up(now);
    return;
  }
  if (situation.stall >= session_ / 2) {
    stalled_at_ = now;
  } else if (situation.is_missed || now - stalled_at_ >= calm_needed_) {
    has_given_up_ = false;
    returned_at_ = now;
  }
}

void StallPolicy::give_up(Instant now) {
  const bool is_relapse = returned_at_ && now - *returned_at_ < kRelapseSessions * session_;
  calm_needed_ = is_relapse ? std::min(2 * calm_needed_, kCalmSessionsMax * session_) : session_ / 4;
  has_given_up_ = true;
  stalled_at_ = now;
}

}  // namespace muir::server
