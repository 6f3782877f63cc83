#include "server/kraft/quorum/quorum_inbox.h"

#include <algorithm>
#include <utility>

namespace muir::server {

QuorumInbox::Message QuorumInbox::take() {
  Message oldest = std::move(messages_.front());
  messages_.pop_front();
  return oldest;
}

Task<void> QuorumInbox::wait_for_news(Instant deadline) {
  Waiting waiting{deadline, {}};
  waiting_.push_back(&waiting);
  const bool woken = co_await waiting.woken;
  static_cast<void>(woken);
}

// A fetch that is woken may wait again at once.
void QuorumInbox::wake_fetches(const Progress& progress, Instant now) {
  const bool has_news = std::exchange(progress_, progress) != progress;
  std::list<Waiting*> ending;
  for (auto one = waiting_.begin(); one != waiting_.end();) {
    const auto next = std::next(one);
    if (has_news || (*one)->deadline <= now) ending.splice(ending.end(), waiting_, one);
    one = next;
  }
  for (Waiting* waiting : ending) waiting->woken.complete(true);
}

std::optional<Instant> QuorumInbox::next_deadline() const {
  std::optional<Instant> next;
  for (const Waiting* waiting : waiting_) next = std::min(next.value_or(waiting->deadline), waiting->deadline);
  return next;
}

void QuorumInbox::close() {
  is_closed_ = true;
  for (Message& message : std::exchange(messages_, {}))
    if (auto* request = std::get_if<Request>(&message)) request->reply->complete(refusal_of(request->request));
  for (Waiting* waiting : std::exchange(waiting_, {})) waiting->woken.complete(true);
}

storage::QuorumResponse QuorumInbox::refusal_of(const storage::QuorumRequest& request) {
  constexpr auto kError = storage::QuorumError::not_leader_or_follower;
  if (std::holds_alternative<storage::VoteRequest>(request)) return storage::VoteResponse{.error = kError};
  if (std::holds_alternative<storage::BeginQuorumEpochRequest>(request))
    return storage::BeginQuorumEpochResponse{.error = kError};
  if (std::holds_alternative<storage::EndQuorumEpochRequest>(request))
    return storage::EndQuorumEpochResponse{.error = kError};
  return storage::QuorumFetchResponse{.error = kError};
}

}  // namespace muir::server
