#include "server/transport/handshake_queue.h"

#include <utility>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {

HandshakeQueue::Place::~Place() {
  if (!is_chosen_) return;
  --queue_.lines_.at(owner_).chosen;
  queue_.choose_next(owner_);
}

Task<void> HandshakeQueue::Place::wait() {
  YieldToLoop turn(YieldToLoop::Line::unauthenticated);  // It keeps the caller's CPU account.
  queue_.lines_[owner_].waiting.push_back(*this);
  queue_.choose_next(owner_);
  co_await has_ended_;
  co_await turn;
}

void HandshakeQueue::Place::leave() {
  if (!is_linked()) return;
  unlink();
  has_ended_.complete(true);
}

void HandshakeQueue::choose_next(const CpuOwner* owner) {
  Line& line = lines_.at(owner);
  if (line.waiting.empty() || line.chosen == chosen_max_) {
    if (line.chosen == 0) lines_.erase(owner);
    return;
  }
  ++line.chosen;
  Place& next = std::exchange(line.takes_newest, !line.takes_newest) ? line.waiting.back() : line.waiting.front();
  next.is_chosen_ = true;
  next.leave();
}

}  // namespace muir::server
