#include "server/net/connection.h"

#include <algorithm>

#include <sys/socket.h>

#include "server/net/access_watch.h"
#include "server/net/connection_moves.h"
#include "server/net/handover.h"
#include "server/net/pipeline.h"
#include "server/net/tenant_admission.h"
#include "server/net/vanished_peer.h"
#include "server/replica/fetching/fetch_cancellation.h"
#include "server/request/client_proof.h"
#include "server/request/http_session.h"
#include "server/request/login/sasl_session.h"
#include "server/request/proxy_session.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/socket_release.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/transport/client_certificates.h"
#include "server/transport/errc.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kUrgentCheckPause{1};

// A draining connection sleeps until it is closed, in steps of this length.
constexpr std::chrono::seconds kDrainingSleep{1};

// A connection moves only this soon after a request.  The shard that has served that request is known to respond.
constexpr std::chrono::seconds kMoveAfterRequestMax{1};

// Logs one line for each failed attempt.  A rate limiter drops lines if there are too many.
void note_refusal(const Session& session, std::string_view why, std::string_view reason) {
  static thread_local LogRateLimiter limiter;
  if (!limiter.admits(Shard::current()->clock().now())) return;
  log_info("Failed authentication", field("client", session.client()), field("listener", session.listener_name),
           tenant_field(session), field("why", why), field("reason", reason),
           field("not_logged_before", limiter.left_out()));
}

void note_slowness(const Session& session, std::string_view what) {
  static thread_local LogRateLimiter limiter;
  if (!limiter.admits(Shard::current()->clock().now())) return;
  log_info("Closing connection: the client is too slow", field("in", what), field("client", session.client()),
           field("listener", session.listener_name), tenant_field(session),
           field("not_logged_before", limiter.left_out()));
}

// Returns whether the client is authenticated, and belongs to a tenant if its listener has tenants.
bool is_known(const Session& session) {
  return session.is_authenticated && (session.tenancy == nullptr || session.tenant != nullptr);
}

// Returns the name of the client's memory account.  All users of a tenant share one, whose name has no colon, unlike a
// principal's.  All unknown clients share another one: any client can claim the server name of a tenant.
std::string account_name(const Session& session) {
  if (!is_known(session)) return {};
  return session.tenant != nullptr ? session.tenant->name() : session.principal.to_string();
}

PendingResponse last_response() { co_return NetErrc::closed_by_us; }

}  // namespace

Connection::Connection(const BeginRequest& begin_request, Session session, std::unique_ptr<Transport> transport,
                       Memory memory, const Limits& limits, const ChooseTenant* choose_tenant,
                       const TenantAdmission* admission, ConnectionMoves* moves)
    : begin_request_(begin_request),
      choose_tenant_(choose_tenant),
      admission_(admission),
      moves_(moves),
      session_(std::move(session)),
      transport_(std::move(transport)),
      limits_(limits),
      frames_(*transport_, memory.pool, memory.requests, memory.requests.account_of(account_name(session_)),
              session_.is_authenticated ? limits.frame_bytes_max : limits.unauthenticated_frame_bytes_max),
      answers_(*transport_, memory.answers) {
  if (limits.http != nullptr && !session_.is_controller_listener && !(session_.sasl && session_.sasl->principal()))
    frames_.look_for_http();
}

void Connection::close(Error why) {
  if (!why_closed_) why_closed_ = why;
  session_.is_closed = true;
  if (session_.waiting_fetch) session_.waiting_fetch->cancel();
  if (session_.proxied) session_.proxied->client_closed();
  transport_->close();
  frames_.close();
  if (muted_ != nullptr) Shard::current()->timers().arm(*muted_, last_active_);  // The sleep ends in a later loop turn.
}

bool Connection::drain() {
  is_draining_ = true;
  if (session_.waiting_fetch) session_.waiting_fetch->expire();
  if (session_.sasl) session_.sasl->end_waits();
  return (is_reading_ || muted_ != nullptr) && answers_.is_drained();
}

bool Connection::is_logging_in() const { return session_.sasl != nullptr && session_.sasl->expects_token(); }

std::optional<PassedConnection> Connection::release() {
  set_urgent_probes(false);
  auto passed = PassedConnection::of(session_);
  SocketRelease release(passed ? transport_->fd() : -1);
  const ByteView unread = frames_.unread();
  if (passed) passed->unread.assign(unread.begin(), unread.end());
  close(NetErrc::closed_by_us);
  if (passed) passed->socket = release.take();
  if (passed && !passed->socket) passed.reset();
  return passed;
}

void Connection::resume(ByteView unread) {
  if (const auto restored = frames_.restore(unread); !restored) close(restored.error());
}

void Connection::check_peer_urgently(std::chrono::seconds span) {
  if (is_closed() || is_moving_) return;
  urgent_checks_left_ = static_cast<std::uint16_t>(1 + span / kUrgentCheckPause);
  arm_timer();
}

// The system's own interval of probes cannot be restored, so that of tenants follows the urgent one.
void Connection::set_urgent_probes(bool is_urgent) {
  if (is_closed() || std::exchange(is_probed_urgently_, is_urgent) == is_urgent) return;
  probe_for_vanished_peer(transport_->fd(), is_urgent ? kUrgentPeerCheckInterval : kPeerCheckInterval);
}

bool Connection::has_peer_vanished() {
  if (urgent_checks_left_ > 0) --urgent_checks_left_;
  set_urgent_probes(urgent_checks_left_ > 0);
  if (is_probed_urgently_) return retransmits_to_vanished_peer(transport_->fd(), kUrgentPeerCheckInterval);
  return session_.tenant != nullptr && retransmits_to_vanished_peer(transport_->fd(), kPeerCheckInterval);
}

void Connection::note_activity() { last_active_ = Shard::current()->clock().now(); }

void Connection::arm_timer() {
  Instant deadline = is_known(session_) ? Instant::max() : known_by_;
  if (limits_.idle_max.count() >= 0) deadline = std::min(deadline, last_active_ + limits_.idle_max);
  if (session_.tenant != nullptr) deadline = std::min(deadline, Shard::current()->clock().now() + kPeerCheckInterval);
  if (urgent_checks_left_ > 0) {  // The connections of a shard do not make their system calls in one turn.
    const auto spread = std::chrono::milliseconds(session_.connection_id) % kUrgentCheckPause;
    deadline = std::min(deadline, Shard::current()->clock().now() + kUrgentCheckPause + spread);
  }
  for (const auto span : {limits_.request_progress_max, limits_.response_progress_max})
    if (span.count() > 0) deadline = std::min(deadline, Shard::current()->clock().now() + span);
  deadline =
      std::min({deadline, sending_.due(limits_.request_progress_max), taking_.due(limits_.response_progress_max)});
  if (deadline < Instant::max()) Shard::current()->timers().arm(*this, deadline);
}

// Checks the deadlines of the connection.  A connection is idle if it has no request in progress and no bytes of a
// request or response have moved since the last check.  The time of activity is then the time of the check.
void Connection::fired() {
  const Instant now = Shard::current()->clock().now();
  if (!is_known(session_) && now >= known_by_) {
    note_refusal(session_, "not authenticated in time", {});
    return close(NetErrc::unauthenticated);
  }
  if (is_too_slow(now)) return close(NetErrc::slow);
  if (has_peer_vanished()) return close(NetErrc::closed_by_peer);
  const bool waits_for_us = !is_reading_ && !answers_.is_writing();
  const std::uint64_t bytes = answers_.is_writing() ? answers_.bytes_written() : frames_.pending();
  const bool has_moved = std::exchange(bytes_seen_, bytes) != bytes && bytes > 0;
  if (waits_for_us || has_moved) note_activity();
  if (limits_.idle_max.count() >= 0 && now >= last_active_ + limits_.idle_max) return close(NetErrc::idle);
  arm_timer();
}

// Returns whether the client has missed the minimum transfer rate.  Runs at least once in each time span, so a slow
// client is detected after one to two spans.
bool Connection::is_too_slow(Instant now) {
  const bool is_sending = is_reading_ && frames_.pending() > 0 && !frames_.waits_for_memory();
  if (sending_.is_too_slow(is_sending ? frames_.turns() : 0, frames_.pending(), now, limits_.request_progress_max)) {
    note_slowness(session_, "sending a request");
    return true;
  }
  const std::uint64_t taken = answers_.is_writing() ? answers_.writes() : 0;
  if (taking_.is_too_slow(taken, answers_.bytes_written(), now, limits_.response_progress_max)) {
    note_slowness(session_, "reading a response");
    return true;
  }
  return false;
}

// A client that no tenant admits keeps the limits of unauthenticated clients.
void Connection::client_is_known() {
  frames_.set_frame_bytes_max(is_known(session_) ? limits_.frame_bytes_max : limits_.unauthenticated_frame_bytes_max);
  frames_.set_account(account_name(session_));
  if (session_.tenant == nullptr) return;
  // Each tenant has a limit of connections, so those of vanished clients would lock out the others.
  if (!is_probed_urgently_) probe_for_vanished_peer(transport_->fd(), kPeerCheckInterval);
  arm_timer();
}

// Runs the handshake of the transport and authenticates the client by it.  On SASL listeners, SASL authenticates the
// client later.
Task<Result<>> Connection::shake_hands() {
  const bool is_for_tenant = admission_ != nullptr && session_.tenancy && speaks_tls(session_.security_protocol);
  auto handshake = is_for_tenant ? admission_->handshake(session_, *transport_) : transport_->handshake();
  auto proved = co_await handshake;
  if (!proved) {
    const bool has_left = proved.error() == NetErrc::closed_by_peer || proved.error() == NetErrc::closed_by_us;
    if (!has_left) note_refusal(session_, proved.error().message(), transport_->failure());
    if (!has_left) count_event(session_.listener_name, ChannelEvent::failed_logins);
    co_return proved.error();
  }
  session_.server_name = transport_->server_name();
  if (transport_->has_peer_certificate()) ClientProof::of(session_).certificates = client_certificate_ids(*transport_);
  if (speaks_sasl(session_.security_protocol)) co_return ok();
  count_event(session_.listener_name, ChannelEvent::logins);
  session_.become(std::move(*proved));
  session_.is_authenticated = true;
  if (is_for_tenant) co_return co_await admission_->finish_login(session_);
  co_return ok();
}

// An idle connection waits at the beginning of the loop.  State that only a busy connection needs is therefore kept out
// of this coroutine frame.
Task<Error> Connection::run() {
  note_activity();
  if (limits_.authentication_max.count() > 0) known_by_ = last_active_ + limits_.authentication_max;
  arm_timer();
  Result<> served = ok();
  if (!session_.is_authenticated) served = co_await shake_hands();
  if (session_.is_authenticated) {
    // The first request is charged to the tenant already.  If no tenant admits the client, that request is refused.
    if (choose_tenant_ != nullptr) (*choose_tenant_)(session_);
    client_is_known();
  }
  if (served && watch_ != nullptr) watch_->check(*this);
  while (served && !is_moving_) {
    is_reading_ = true;
    if (frames_.pending() == 0) served = co_await transport_->wait_readable();  // resume() may have left bytes.
    if (served) served = co_await serve_requests();
  }
  if (is_moving_) co_return Error();
  co_await end(served.error());
  co_return why_closed_;
}

// Serves requests until no received byte is left, or leaves them to another shard.
Task<Result<>> Connection::serve_requests() {
  if (wants_to_move()) is_moving_ = co_await begin_move();
  if (is_moving_) co_return ok();
  CpuAccount::enter(payer_of(session_.throttle));
  frames_.heard();
  if (is_muted()) {
    const auto unmuted = co_await until_unmuted();
    if (!unmuted) co_return unmuted.error();
  }
  do {
    is_reading_ = true;
    auto frame = co_await frames_.next();
    is_reading_ = false;
    if (!frame && frames_.has_found_http()) {
      session_.http = limits_.http->open();
      frames_.use_http(*session_.http);
      continue;
    }
    if (!frame) co_return read_failed(frame.error());
    note_activity();
    const bool was_known = is_known(session_);
    const auto served = co_await serve(std::move(*frame));
    note_activity();
    if (!served) co_return served.error();
    if (session_.is_closed) co_return NetErrc::closed_by_us;
    if (is_muted()) {
      const auto unmuted = co_await until_unmuted();
      if (!unmuted) co_return unmuted.error();
    }
    if (was_known || !is_known(session_)) continue;
    client_is_known();
    if (watch_ != nullptr) watch_->check(*this);
  } while (!frames_.rest());
  co_return ok();
}

// Called when the next request has arrived, and before it is read.
bool Connection::wants_to_move() {
  if (moves_ == nullptr || frames_.pending() > 0 || session_.http) return false;
  const auto destination = moves_->choose(session_.affinity);
  if (!destination || !may_move()) return false;
  destination_ = static_cast<std::uint16_t>(*destination);
  return Shard::current()->clock().now() - last_active_ < kMoveAfterRequestMax;
}

// The quotas of a connection belong to its shard, so a throttled one stays.
bool Connection::may_move() const {
  if (session_.is_closed || is_draining_ || is_muted() || is_logging_in() || watching_.size() > 0) return false;
  return !session_.throttle || session_.throttle->throttled_by_tenant_until <= Shard::current()->clock().now();
}

// Waits until all responses are sent.  Returns whether the connection still moves.
Task<bool> Connection::begin_move() {
  is_reading_ = false;
  const auto drained = co_await answers_.drained();
  if (!drained) {
    close(drained.error());
    co_return false;
  }
  co_await answers_.close();
  co_return may_move() && moves_->begin();
}

Connection::Moving Connection::depart() {
  cancel();
  set_urgent_probes(false);
  session_.throttle = nullptr;  // The next request finds the quotas on the new shard.
  session_.waiting_fetch = nullptr;
  transport_->leave_shard();
  return {destination_, std::move(session_), std::move(transport_)};
}

bool Connection::is_muted() const {
  if (is_draining_) return !is_logging_in();
  return session_.muted_until > Instant{} && session_.muted_until > Shard::current()->clock().now();
}

// Waits until the throttle time has passed.  The connection is not read during that time, even if the client sends more
// requests.
Task<Result<>> Connection::until_unmuted() {
  is_reading_ = false;
  while (is_muted() && !session_.is_closed) {
    Sleep sleep(Shard::current()->timers(),
                is_draining_ ? Shard::current()->clock().now() + kDrainingSleep : session_.muted_until);
    muted_ = &sleep;
    co_await sleep;
    muted_ = nullptr;
  }
  CpuAccount::enter(payer_of(session_.throttle));
  note_activity();
  if (session_.is_closed) co_return NetErrc::closed_by_us;
  co_return ok();
}

Error Connection::read_failed(Error error) const {
  if (error == NetErrc::frame_size_invalid) {
    constexpr std::int32_t kHttpGet = 0x47455420, kHttpPost = 0x504f5354, kTlsHandshake = 0x1603;
    const auto size = frames_.declared_size();
    LogField cause;
    if (size == kHttpGet || size == kHttpPost) cause = {"why", "the client speaks HTTP, not Kafka's protocol"};
    if (size >> 16 == kTlsHandshake) cause = {"why", "the client uses TLS, and this listener does not"};
    log_warn("Closing connection: frame size is negative or above the limit", field("size", size),
             field("client", session_.client()), field("listener", session_.listener_name), tenant_field(session_),
             cause);
  }
  return error;
}

Task<void> Connection::end(Error why) {
  if (why == NetErrc::slow && !why_closed_) note_slowness(session_, "reading responses");
  close(why);
  co_await answers_.close();
  co_await watching_.close();
  cancel();
}

// Serves one request until its response is sent.  A Produce request returns earlier, when the next request may begin.
Task<Result<>> Connection::serve(Frame frame) {
  const bool overlaps = may_overlap(frame);
  // No ?: here: gcc 12 miscompiles co_await inside it.
  if (!overlaps) {
    const auto drained = co_await answers_.drained();
    if (!drained) co_return drained.error();
  } else if (!answers_.takes_more()) {
    const auto room = co_await answers_.has_room();
    if (!room) co_return room.error();
  }
  if (is_closed()) co_return NetErrc::closed_by_us;  // The frame may have been received before its access ended.
  session_.held_records_bytes_max = answers_.records_bytes_max();
  auto begun = co_await begin_request_(session_, std::move(frame));
  if (!begun) co_return begun.error();
  if (session_.proxied && !session_.proxied->close_client) {
    session_.proxied->close_client = [this] { answers_.push(last_response()); };
    session_.proxied->end_responses = [this] { ::shutdown(transport_->fd(), SHUT_WR); };
  }
  answers_.set_payer(payer_of(session_.throttle));
  answers_.push(std::move(*begun));
  if (overlaps) co_return ok();
  co_return co_await wait_for_answer();
}

// Waits for the response.  A request can take minutes, and the connection is not read meanwhile, so a second task
// watches whether the client closes the connection.
Task<Result<>> Connection::wait_for_answer() {
  if (answers_.is_finishing() && watching_.size() == 0) watching_.spawn("watch peer", watch_peer());
  co_return co_await answers_.drained();
}

// Closes the connection if the client has closed it.  The first wait may end because of bytes that were read in the
// meantime, so it waits twice.
Task<void> Connection::watch_peer() {
  for (int i = 0; i < 2; ++i) {
    const auto readable = co_await transport_->wait_readable();
    CpuAccount::enter(payer_of(session_.throttle));
    if (!readable || is_reading_) co_return;
    if (transport_->is_closed_by_peer()) co_return close(NetErrc::closed_by_peer);
  }
}

}  // namespace muir::server
