#include "server/transport/node_connection.h"

#include <algorithm>
#include <utility>

#include "server/runtime/metrics/shard_metrics.h"
#include "server/transport/errc.h"
#include "server/transport/request_frame.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

// No task reads an idle connection, so its timer releases the socket after the node has closed it.
constexpr std::chrono::seconds kIdleCheckInterval{30};

}  // namespace

NodeConnection::NodeConnection(Shard& shard, std::shared_ptr<NodeBuffers> buffers, std::unique_ptr<Transport> transport,
                               NodeAddress address, std::string client_id)
    : shard_(shard),
      buffers_(std::move(buffers)),
      transport_(std::move(transport)),
      address_(std::move(address)),
      client_id_(std::move(client_id)),
      last_progress_(shard.clock().now()) {
  count_event(ChannelEvent::opened);
}

NodeConnection::~NodeConnection() {
  if (transport_) transport_->close();
  if (!failure_) count_event(ChannelEvent::closed);
}

NodeError NodeConnection::failed(NodeErrc errc, const std::string& what, const Error& why) const {
  return node_error(errc, address_.to_string() + ": " + what + ": " + why.message());
}

bool NodeConnection::is_open() { return !failure_ && (!waiting_.empty() || !transport_->is_closed_by_peer()); }

std::optional<Instant::duration> NodeConnection::idle_time() const {
  if (!waiting_.empty()) return std::nullopt;
  return shard_.clock().now() - last_progress_;
}

void NodeConnection::close() {
  fail(node_error(NodeErrc::closed_by_us, "the connection to " + address_.to_string() + " was closed by this side"));
}

bool NodeConnection::extend_while_receiving(std::chrono::milliseconds timeout) {
  const std::size_t bytes = arrived_bytes();
  if (std::exchange(partial_bytes_seen_, bytes) == bytes || bytes == 0 || failure_) return false;
  for (Waiting* waiting : waiting_) waiting->deadline = std::max(waiting->deadline, shard_.clock().now() + timeout);
  arm();
  return true;
}

// The requests that fail may drop the last references to this connection, except `self`.
void NodeConnection::fail(NodeError why) {
  if (failure_) return;
  const auto self = shared_from_this();
  failure_ = std::move(why);
  count_event(ChannelEvent::closed);
  transport_->close();
  cancel();
  for (Waiting* waiting : std::exchange(waiting_, {})) waiting->response.complete(*failure_);
}

void NodeConnection::lost(const Error& why) {
  const bool is_closed = why == NetErrc::closed_by_peer;
  fail(is_closed ? node_error(NodeErrc::connection_lost,
                              address_.to_string() + " closed the connection; see the reason in its log")
                 : failed(NodeErrc::connection_lost, "connection lost", why));
}

Instant NodeConnection::next_deadline() const {
  Instant next = Instant::max();
  if (!waiting_.empty() && waiting_.front()->silence_max.count() > 0)
    next = last_progress_ + waiting_.front()->silence_max;
  for (const Waiting* waiting : waiting_) next = std::min(next, waiting->deadline);
  return next;
}

void NodeConnection::arm() {
  shard_.timers().arm(*this, waiting_.empty() ? shard_.clock().now() + kIdleCheckInterval : next_deadline());
}

void NodeConnection::fired() {
  if (!transport_) return;
  if (!is_open()) return lost(NetErrc::closed_by_peer);
  const bool is_late = next_deadline() <= shard_.clock().now();
  if (is_late) return fail(node_error(NodeErrc::timed_out, address_.to_string() + " did not respond in time"));
  arm();
}

Task<NodeResult<ResponseFrame>> NodeConnection::exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                                         std::optional<std::int16_t> version_max,
                                                         std::chrono::milliseconds silence_max) {
  const std::int16_t version =
      std::min(versions_.of(messages.api_key()), version_max.value_or(messages.versions().max));
  if (version < messages.versions().min) {
    co_return node_error(NodeErrc::unsupported_request,
                         address_.to_string() + " does not serve " + std::string(messages.request_name()));
  }
  co_return co_await exchange_in(version, messages, timeout, silence_max);
}

Task<NodeResult<ResponseFrame>> NodeConnection::exchange_in(std::int16_t version, MessagePair messages,
                                                            std::chrono::milliseconds timeout,
                                                            std::chrono::milliseconds silence_max) {
  wire::Writer writer;
  const std::int32_t id = ++last_correlation_id_;
  // The request limits its response, except for the first batch, which is as large as a producer could make it.
  if (messages.api_key() == wire::ApiKey::FETCH && !limits_fetch_responses_) reader_.accept_any_size();
  const auto begun = begin_request_frame(writer, messages.api_key(), version, id, client_id_);
  if (!begun) co_return begun.error();
  if (const auto encoded = messages.encode_request(writer, version); !encoded) {
    const std::string what = "cannot encode " + std::string(messages.request_name());
    co_return failed(NodeErrc::unsupported_request, what, encoded.error());
  }
  auto frame = co_await send_frame(writer, timeout, silence_max);
  if (!frame) co_return frame.error();
  const auto body = read_response_header(frame->bytes(), messages.api_key(), version, id);
  if (!body) {
    fail(body.error());
    co_return body.error();
  }
  wire::Reader reader(*body);
  if (const auto decoded = messages.decode_response(reader, version); !decoded) {
    NodeError error = failed(NodeErrc::malformed_response, std::string(messages.response_name()), decoded.error());
    fail(error);
    co_return error;
  }
  co_return std::move(*frame);
}

Task<NodeResult<ResponseFrame>> NodeConnection::send_frame(wire::Writer& writer, std::chrono::milliseconds timeout,
                                                           std::chrono::milliseconds silence_max) {
  if (failure_) co_return *failure_;
  finish_request_frame(writer);
  const Instant now = shard_.clock().now();
  if (waiting_.empty()) last_progress_ = now;
  Waiting waiting{now + timeout, silence_max, {}};
  waiting_.push_back(&waiting);
  arm();
  if (ShardMetrics* const metrics = shard_metrics()) metrics->outgoing.sent_bytes.add(writer.size());
  send(writer.bytes());
  if (!failure_ && !std::exchange(is_reading_, true))
    shard_.tasks().spawn("read responses of " + address_.to_string(), read_responses(shared_from_this()));
  co_return co_await waiting.response;
}

Result<std::size_t> NodeConnection::send_some(ByteView bytes) {
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const ByteView rest = bytes.subspan(sent);
    const iovec piece{const_cast<std::byte*>(rest.data()), rest.size()};
    const auto taken = transport_->try_write({&piece, 1});
    if (!taken && taken.error() == NetErrc::would_block) break;
    if (!taken) return taken.error();
    sent += *taken;
  }
  return sent;
}

// What the socket does not take now is copied, and sent by a task.
void NodeConnection::send(ByteView bytes) {
  const bool is_sending = !unsent_.empty();
  if (!is_sending) {
    const auto sent = send_some(bytes);
    if (!sent) return lost(sent.error());
    bytes = bytes.subspan(*sent);
  }
  if (bytes.empty()) return;
  unsent_.insert(unsent_.end(), bytes.begin(), bytes.end());
  if (!is_sending) shard_.tasks().spawn("send requests to " + address_.to_string(), send_rest(shared_from_this()));
}

Task<void> NodeConnection::send_rest(std::shared_ptr<NodeConnection> self) {
  while (!self->unsent_.empty() && !self->failure_) {
    const auto writable = co_await self->transport_->wait_writable();
    const auto sent = writable ? self->send_some(self->unsent_) : Result<std::size_t>(writable.error());
    if (!sent) {
      self->lost(sent.error());
      break;
    }
    self->last_progress_ = self->shard_.clock().now();
    self->unsent_.erase(self->unsent_.begin(), self->unsent_.begin() + static_cast<std::ptrdiff_t>(*sent));
  }
}

Task<Result<ResponseFrame>> NodeConnection::next_response() {
  for (;;) {
    auto frame = reader_.next(*transport_, buffers_->scratch);
    if (!frame) co_return frame.error();
    if (*frame) co_return std::move(**frame);
    const auto readable = co_await transport_->wait_readable();
    if (!readable) co_return readable.error();
    last_progress_ = shard_.clock().now();
  }
}

// Reads while responses are due.  An idle connection has no task.
Task<void> NodeConnection::read_responses(std::shared_ptr<NodeConnection> self) {
  while (!self->waiting_.empty()) {
    auto frame = co_await self->next_response();
    if (!frame) {
      self->lost(frame.error());
    } else if (!self->waiting_.empty()) {
      Waiting* const waiting = self->waiting_.front();
      self->waiting_.erase(self->waiting_.begin());
      self->arm();
      if (ShardMetrics* const metrics = shard_metrics()) metrics->outgoing.received_bytes.add(frame->bytes().size());
      waiting->response.complete(std::move(*frame));
    }
  }
  self->is_reading_ = false;
}

}  // namespace muir::server
