#include "server/replica/following/leader_link.h"

#include <algorithm>
#include <utility>

#include "server/runtime/log.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kCheckInterval{200};

// How long an interruption waits for the response, which is cheaper than a new connection.
constexpr milliseconds kInterruptAfter{20};

// A new connection that has not worked by then is given up for another one.
constexpr milliseconds kProbeTimeout{3000};
constexpr milliseconds kPauseAfterFailedProbe{1000};

// A firewall may have dropped a connection that was not used for so long.
constexpr milliseconds kIdleAfter{5000};

// The link judges silence itself, so the client is told that every request may wait this long.
constexpr std::chrono::hours kResponseTimeMax{1};

constexpr std::int16_t kProbeVersion = 3;

}  // namespace

Task<NodeResult<ResponseFrame>> LeaderLink::exchange(MessagePair messages, milliseconds wait) {
  was_replaced_ = is_interrupted_ = false;
  if (is_closed_) co_return node_error(NodeErrc::closed_by_us, "this broker stops");
  const auto address = address_of_();
  if (!address) co_return node_error(NodeErrc::unreachable, "the leader has no inter-broker listener");
  const Instant began = now();
  if (!client_ || client_->address() != *address) {
    client_ = std::make_shared<NodeClient>(dialer_, *address);
  } else if (began - heard_at_ > kIdleAfter) {
    patience_ = kCheckInterval;
  }
  heard_at_ = began;
  due_at_ = began + wait;
  arrived_bytes_ = 0;
  dialer_.shard().timers().arm(*this, due_at_ + kCheckInterval);

  const auto client = client_;
  auto frame = co_await client->exchange(messages, kResponseTimeMax, std::nullopt, kResponseTimeMax);
  const bool has_timed_out = !is_armed() && !is_closed_;
  cancel();
  end_probe();
  adapt_patience(now());
  if (has_timed_out && !frame)
    co_return node_error(NodeErrc::timed_out, address->to_string() + " did not respond in time");
  co_return std::move(frame);
}

// A leader that is only slow, for example because of its disk, must get the time to respond to a repeated request.
void LeaderLink::adapt_patience(Instant now) {
  const auto overdue = std::chrono::ceil<milliseconds>(now - due_at_);
  const bool was_slow = client_ && !is_interrupted_;
  patience_ = std::max(settings_.patience, was_slow ? std::min(2 * overdue, settings_.timeout) : milliseconds{0});
  heard_at_ = now;
}

void LeaderLink::interrupt() {
  if (!is_armed() || std::exchange(is_interrupted_, true)) return;
  dialer_.shard().timers().arm(*this, now() + kInterruptAfter);
}

// Returns whether more of the response has arrived.
bool LeaderLink::notice_progress(Instant now) {
  const std::size_t arrived = client_->arrived_bytes();
  if (std::exchange(arrived_bytes_, arrived) == arrived) return false;
  heard_at_ = due_at_ = now;
  is_interrupted_ = false;
  return true;
}

// The timer is armed for as long as a request is in progress and has not timed out.
void LeaderLink::fired() {
  const Instant time = now();
  if (notice_progress(time)) end_probe();
  if (time > std::max(heard_at_ + settings_.timeout, due_at_ + kCheckInterval)) {
    end_probe();
    const auto client = std::exchange(client_, nullptr);
    return client->close();
  }
  dialer_.shard().timers().arm(*this, time + kCheckInterval);
  if ((is_interrupted_ || time >= due_at_ + patience_) && time >= next_probe_) begin_probe(time);
}

void LeaderLink::begin_probe(Instant now) {
  end_probe();
  const auto address = address_of_();
  if (!address || probes_.size() > 0) return;  // The name look-up of the last one may hang.
  next_probe_ = now + kProbeTimeout;
  spare_ = std::make_shared<NodeClient>(dialer_, *address);
  probes_.spawn("try a new connection to " + address->to_string(), probe(spare_));
}

void LeaderLink::end_probe() {
  const auto spare = std::exchange(spare_, nullptr);
  if (!spare) return;
  next_probe_ = {};
  spare->close();
}

Task<void> LeaderLink::probe(std::shared_ptr<NodeClient> spare) {
  wire::ApiVersionsRequest request;
  request.client_software_name = "muir";
  request.client_software_version = "1";
  const auto received = co_await spare->call<wire::ApiVersionsResponse>(request, kProbeTimeout, kProbeVersion);
  if (spare != spare_) co_return;
  spare_.reset();
  next_probe_ = received ? Instant{} : now() + kPauseAfterFailedProbe;
  if (!received || notice_progress(now())) co_return;
  if (!is_interrupted_)
    log_info("Replacing a silent connection to a leader", field("address", client_->address().to_string()));
  was_replaced_ = true;
  const auto old = std::exchange(client_, spare);
  old->close();
}

void LeaderLink::close() {
  is_closed_ = true;
  end_probe();
  if (const auto client = client_) client->close();
}

}  // namespace muir::server
