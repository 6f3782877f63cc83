#include "server/transport/node_client.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// A connection that has been idle for longer is probed before a slow request.
constexpr std::chrono::seconds kIdleTimeMax{1};
// Slow requests wait for disks and replicas.  They get this multiple of `silence_max`, which is about one session.
constexpr int kSlowFactor = 3;
constexpr int kDoublingsMax = 8;

// Returns whether the request keeps a node or a replica alive, so that a lost connection must be noticed soonest.
bool is_urgent(wire::ApiKey api) {
  return api == wire::ApiKey::FETCH || api == wire::ApiKey::BROKER_HEARTBEAT ||
         api == wire::ApiKey::BROKER_REGISTRATION || api == wire::ApiKey::ALTER_PARTITION;
}

}  // namespace

void NodeClient::close() {
  attempt_.cancel();
  disconnect();
}

// A request that fails here may begin the next attempt at once, so nothing follows the step that fails it.
void NodeClient::disconnect() {
  if (pausing_ != nullptr) {
    pausing_->wake();
  } else if (connection_) {
    connection_->close();
  } else {
    attempt_.abort();
  }
}

Task<NodeResult<ResponseFrame>> NodeClient::exchange(MessagePair messages, milliseconds timeout,
                                                     std::optional<std::int16_t> version_max,
                                                     std::optional<milliseconds> wait) {
  const bool watches = dialer_.silence_max().count() > 0;
  const bool is_slow = !is_urgent(messages.api_key());
  // An urgent request notices a lost connection as soon as a probe would.  One without `wait` never does.
  Instant::duration idle_time_max = Instant::duration::max();
  if (watches && is_slow) idle_time_max = kIdleTimeMax;
  if (watches && !wait) idle_time_max = Instant::duration::min();
  // A long poll can lose its connection at any time, so a check just after a response would save it nothing.
  const bool is_long_poll = messages.api_key() == wire::ApiKey::FETCH && wait > milliseconds{0};
  Connected connection = connection_;
  if (!is_long_poll || !has_just_responded()) connection = co_await connect(idle_time_max);
  if (!connection) co_return connection.error();
  if (!watches || !wait) co_return co_await (*connection)->exchange(messages, timeout, version_max);

  const milliseconds held = std::max(*wait, milliseconds{0});
  const milliseconds usual = dialer_.silence_max() * (is_slow ? kSlowFactor : 1);
  const int doublings = timeouts_;
  const Instant sent_at = dialer_.shard().clock().now();
  auto frame = co_await (*connection)->exchange(messages, timeout, version_max, held + usual * (1 << doublings));
  if (!frame && frame.error().code == NodeErrc::timed_out) timeouts_ = std::min(doublings + 1, kDoublingsMax);
  if (frame && timeouts_ > 0 && dialer_.shard().clock().now() < sent_at + held + usual) timeouts_ = 0;
  co_return std::move(frame);
}

bool NodeClient::has_just_responded() const {
  constexpr milliseconds kIdleMax{20};
  if (is_connecting_ || !connection_ || connection_->has_failed()) return false;
  return connection_->idle_time() < kIdleMax && dialer_.shard().clock().now() < connection_->next_login();
}

bool NodeClient::is_ready(Instant::duration idle_time_max) const {
  if (is_connecting_ || !connection_ || !connection_->is_open()) return false;
  const auto idle_time = connection_->idle_time();
  return dialer_.shard().clock().now() < connection_->next_login() && (!idle_time || *idle_time <= idle_time_max);
}

// One attempt serves all requests that wait for it.
Task<NodeClient::Connected> NodeClient::connect(Instant::duration idle_time_max) {
  if (is_ready(idle_time_max)) co_return connection_;
  if (is_connecting_) {
    Completion<Connected> connected;
    waiting_.push_back(&connected);
    co_return co_await connected;
  }
  is_connecting_ = true;
  const Connected connected = co_await prepare();
  is_connecting_ = false;
  for (Completion<Connected>* waiting : std::exchange(waiting_, {})) waiting->complete(connected);
  co_return connected;
}

// Renews the login of the connection, or probes it.  If that fails, a new connection takes its place.
Task<NodeClient::Connected> NodeClient::prepare() {
  const std::shared_ptr<NodeConnection> connection = connection_;
  if (connection && connection->is_open()) {
    NodeResult<> checked;
    if (connection->next_login() <= dialer_.shard().clock().now()) {
      checked = co_await dialer_.renew_login(*connection);
    } else {
      checked = co_await dialer_.probe(*connection);
    }
    if (checked) co_return connection;
    connection->close();
    if (checked.error().code == NodeErrc::closed_by_us) co_return checked.error();
  }
  co_return co_await dial();
}

Task<NodeClient::Connected> NodeClient::dial() {
  connection_.reset();
  bool has_paused = true;
  if (dialer_.shard().clock().now() < next_attempt_ && !attempt_.is_cancelled()) {
    Sleep sleep(dialer_.shard().timers(), next_attempt_);
    pausing_ = &sleep;
    has_paused = co_await sleep;
    pausing_ = nullptr;
  }
  if (attempt_.is_cancelled() || !has_paused)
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
