#include "server/transport/node_client.h"

#include <algorithm>
#include <utility>

namespace muir::server {

void NodeClient::close() {
  attempt_.cancel();
  if (pausing_ != nullptr) pausing_->wake();
  if (connection_) connection_->close();
}

void NodeClient::disconnect() {
  attempt_.abort();
  if (connection_) connection_->close();
}

Task<NodeResult<ResponseFrame>> NodeClient::exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                                     std::optional<std::int16_t> version_max) {
  const auto connection = co_await connect();
  if (!connection) co_return connection.error();
  co_return co_await (*connection)->exchange(messages, timeout, version_max);
}

// One attempt serves all requests that wait for it.
Task<NodeClient::Connected> NodeClient::connect() {
  if (connection_ && connection_->is_open()) co_return connection_;
  if (is_connecting_) {
    Completion<Connected> connected;
    waiting_.push_back(&connected);
    co_return co_await connected;
  }
  is_connecting_ = true;
  const Connected connected = co_await dial();
  is_connecting_ = false;
  for (Completion<Connected>* waiting : std::exchange(waiting_, {})) waiting->complete(connected);
  co_return connected;
}

Task<NodeClient::Connected> NodeClient::dial() {
  connection_.reset();
  if (dialer_.shard().clock().now() < next_attempt_ && !attempt_.is_cancelled()) {
    Sleep sleep(dialer_.shard().timers(), next_attempt_);
    pausing_ = &sleep;
    co_await sleep;
    pausing_ = nullptr;
  }
  if (attempt_.is_cancelled())
    co_return node_error(NodeErrc::closed_by_us, "the client for " + address_.to_string() + " was closed");
  auto connected = co_await dialer_.connect(address_, attempt_);
  if (!connected) {
    pause_ = std::clamp(2 * pause_, kPauseMin, kPauseMax);
    next_attempt_ = dialer_.shard().clock().now() + pause_;
    co_return connected;
  }
  pause_ = std::chrono::milliseconds{0};
  connection_ = *connected;
  co_return connected;
}

}  // namespace muir::server
