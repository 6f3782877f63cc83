#include "server/transport/node_client_pool.h"

#include <algorithm>
#include <utility>

namespace muir::server {

NodeClientPool::NodeClientPool(const NodeDialer& dialer, std::size_t size) : shard_(dialer.shard()) {
  for (std::size_t i = 0; i < size; ++i) members_.emplace_back(dialer);
}

Task<NodeResult<ResponseFrame>> NodeClientPool::exchange(NodeAddress address, MessagePair messages,
                                                         std::chrono::milliseconds timeout,
                                                         std::optional<std::chrono::milliseconds> wait) {
  const auto member = co_await take(address, timeout);
  if (!member) co_return member.error();
  auto frame = co_await (*member)->clients.of(address).exchange(messages, timeout, std::nullopt, wait);
  give_back(**member);
  co_return std::move(frame);
}

Task<NodeResult<NodeClientPool::Member*>> NodeClientPool::take(NodeAddress address, std::chrono::milliseconds timeout) {
  const auto idle = std::ranges::find(members_, false, &Member::is_busy);
  if (idle != members_.end()) {
    idle->is_busy = true;
    co_return &*idle;
  }
  Sleep sleep(shard_.timers(), shard_.clock().now() + timeout);
  Waiting waiting{&address, &sleep};
  waiting_.push_back(&waiting);
  const bool is_late = co_await sleep;
  if (waiting.given != nullptr) co_return waiting.given;
  if (!is_late) co_return node_error(NodeErrc::closed_by_us, "the request to " + address.to_string() + " was given up");
  waiting_.erase(std::ranges::find(waiting_, &waiting));
  co_return node_error(NodeErrc::timed_out, "all connections to " + address.to_string() + " are busy");
}

void NodeClientPool::give_back(Member& member) {
  member.is_busy = !waiting_.empty();
  if (waiting_.empty()) return;
  Waiting* const next = waiting_.front();
  waiting_.pop_front();
  next->given = &member;
  next->sleep->wake();
}

// The waiting requests fail first, so that none of them takes over a connection to a node that is given up.
void NodeClientPool::disconnect_others(const NodeAddress& address) {
  std::list<Waiting*> others;
  for (Waiting* const waiting : std::exchange(waiting_, {}))
    (*waiting->address == address ? waiting_ : others).push_back(waiting);
  for (Waiting* const waiting : others) waiting->sleep->wake();
  for (Member& member : members_) member.clients.disconnect_others(address);
}

void NodeClientPool::close() {
  for (Waiting* const waiting : std::exchange(waiting_, {})) waiting->sleep->wake();
  for (Member& member : members_) member.clients.close();
}

}  // namespace muir::server
