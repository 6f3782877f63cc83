#include "server/transport/handshake_queue.h"

#include <utility>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {

void HandshakeQueue::Place::leave() {
  if (!is_linked()) return;
  unlink();
  is_chosen_.complete(false);
}

Task<void> HandshakeQueue::wait(Place& place) {
  YieldToLoop turn(YieldToLoop::Line::unauthenticated);  // It keeps the caller's CPU account.
  waiting_.push_back(place);
  if (!has_chosen_) choose_next();
  const bool is_chosen = co_await place.is_chosen_;
  co_await turn;
  if (is_chosen) choose_next();
}

void HandshakeQueue::choose_next() {
  has_chosen_ = !waiting_.empty();
  if (!has_chosen_) return;
  Place& next = std::exchange(takes_newest_, !takes_newest_) ? waiting_.back() : waiting_.front();
  next.unlink();
  next.is_chosen_.complete(true);
}

}  // namespace muir::server
