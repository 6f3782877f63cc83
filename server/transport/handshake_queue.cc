#include "server/transport/handshake_queue.h"

#include <utility>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {

HandshakeQueue::Place::~Place() {
  if (is_chosen_) queue_.choose_next(owner_);
}

Task<void> HandshakeQueue::Place::wait() {
  YieldToLoop turn(YieldToLoop::Line::unauthenticated);  // It keeps the caller's CPU account.
  const auto [line, is_new] = queue_.lines_.try_emplace(owner_);
  line->second.waiting.push_back(*this);
  if (is_new) queue_.choose_next(owner_);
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
  if (line.waiting.empty()) {
    lines_.erase(owner);
    return;
  }
  Place& next = std::exchange(line.takes_newest, !line.takes_newest) ? line.waiting.back() : line.waiting.front();
  next.is_chosen_ = true;
  next.leave();
}

}  // namespace muir::server
