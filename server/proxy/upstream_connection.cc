#include "server/proxy/upstream_connection.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "server/runtime/printed_address.h"
#include "server/transport/errc.h"
#include "server/transport/request_frame.h"
#include "wire/codec/reader.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

constexpr std::size_t kSizeBytes = sizeof(std::int32_t);

// The bytes of a frame that are not written yet.
class Unsent {
 public:
  // Longer writes are interrupted for other connections: see YieldToLoop.
  static constexpr std::size_t kWriteBytesMax = 256 << 10;

  explicit Unsent(const std::vector<ByteView>& pieces) : later_(pieces) {
    for (const ByteView piece : pieces) bytes_ += piece.size();
    store_big_endian(size_.data(), static_cast<std::int32_t>(bytes_));
    bytes_ += kSizeBytes;
  }
  Unsent(const Unsent&) = delete;
  Unsent& operator=(const Unsent&) = delete;

  std::size_t bytes() const { return bytes_; }

  Result<> write_some(Transport& transport) {
    std::array<iovec, 64> gathered;
    std::size_t count = 0, room = kWriteBytesMax;
    const auto gather = [&](ByteView piece) {
      const std::size_t size = std::min(piece.size(), room);
      if (size > 0) gathered[count++] = {const_cast<std::byte*>(piece.data()), size};
      room -= size;
    };
    gather(first_);
    for (std::size_t i = 0; i < later_.size() && count < gathered.size() && room > 0; ++i) gather(later_[i]);
    const auto taken = transport.try_write(std::span(gathered).first(count));
    if (!taken) return taken.error();
    skip(*taken);
    return ok();
  }

 private:
  void skip(std::size_t bytes) {
    bytes_ -= bytes;
    while (bytes > first_.size()) {
      bytes -= first_.size();
      first_ = later_.front();
      later_ = later_.subspan(1);
    }
    first_ = first_.subspan(bytes);
  }

  std::array<std::byte, kSizeBytes> size_{};
  ByteView first_ = size_;
  std::span<const ByteView> later_;
  std::size_t bytes_ = 0;
};

}  // namespace

UpstreamConnection::UpstreamConnection(RoutePtr route, ProxyServices::OfShard& memory,
                                       std::unique_ptr<Transport> transport, NodeAddress address)
    : route_(std::move(route)),
      transport_(std::move(transport)),
      address_(std::move(address)),
      frames_(*transport_, memory.buffers, memory.responses,
              memory.responses.account_of(route_->settings.listener.listener_name),
              route_->settings.response_bytes_max) {}

std::shared_ptr<UpstreamConnection> UpstreamConnection::open(RoutePtr route, ProxyServices::OfShard& memory,
                                                             std::unique_ptr<Transport> transport,
                                                             NodeAddress address) {
  auto self = std::make_shared<UpstreamConnection>(std::move(route), memory, std::move(transport), std::move(address));
  self->meter_.count(UpstreamEvent::opened);
  self->shard_.tasks().spawn("read upstream", read_responses(self));
  return self;
}

void UpstreamConnection::close(const NodeError& why) {
  if (failure_) return;
  failure_ = NodeError{why.code, address_.to_string() + ": " + why.message};
  meter_.count(UpstreamEvent::closed);
  // Brokers close idle connections.
  if (why.code != NodeErrc::connection_lost || is_sending_ || !due_.empty()) meter_.count_failure(why.code);
  transport_->close();
  frames_.close();
  cancel();
}

void UpstreamConnection::close() { close(node_error(NodeErrc::closed_by_us, "closed by the proxy")); }

void UpstreamConnection::lost(Error why) {
  if (why != NetErrc::frame_size_invalid)
    return close(node_error(NodeErrc::connection_lost,
                            why == NetErrc::closed_by_peer ? "the broker closed the connection" : why.message()));
  close(node_error(NodeErrc::malformed_response,
                   fmt::format("a response of {} bytes is negative or above muir.proxy.upstream.response.max.bytes",
                               frames_.declared_size())));
}

// Only this task ends requests, so that no other function resumes a coroutine that could destroy its caller.
Task<void> UpstreamConnection::read_responses(std::shared_ptr<UpstreamConnection> self) {
  while (!self->failure_) {
    auto frame = co_await self->frames_.next();
    if (!frame) self->lost(frame.error());
    if (!self->failure_) self->deliver(std::move(*frame));
  }
  const bool was_idle = self->due_.empty();
  self->meter_.count(UpstreamEvent::waits_ended, self->due_.size());
  for (const DuePtr& due : std::exchange(self->due_, {})) due->response.complete(*self->failure_);
  if (const auto on_end = std::exchange(self->on_end, {})) on_end(*self->failure_, was_idle);
}

void UpstreamConnection::deliver(Frame frame) {
  if (due_.empty()) return close(node_error(NodeErrc::malformed_response, "received a response without a request"));
  const DuePtr due = due_.front();
  const auto body = read_response_header(frame.bytes, due->api, due->version, due->correlation_id);
  if (!body) return close(body.error());
  due_.erase(due_.begin());
  silent_proved_ = due->silent_before;
  meter_.count(UpstreamEvent::waits_ended);
  meter_.count(UpstreamEvent::received_bytes, kSizeBytes + frame.bytes.size());
  meter_.time_response(due->api, due->sent_at);
  arm();
  due->response.complete(UpstreamResponse{std::move(frame), *body});
}

void UpstreamConnection::arm() {
  Instant next = writable_by_;
  for (const DuePtr& due : due_) next = std::min(next, due->deadline);
  if (next == Instant::max() || failure_) return cancel();
  shard_.timers().arm(*this, next);
}

void UpstreamConnection::fired() {
  const bool is_stalled = shard_.clock().now() >= writable_by_;
  close(
      node_error(NodeErrc::timed_out, is_stalled ? "the broker does not read" : "the broker did not respond in time"));
}

Task<Result<>> UpstreamConnection::write(const std::vector<ByteView>& pieces) {
  Unsent unsent(pieces);
  if (unsent.bytes() > static_cast<std::size_t>(std::numeric_limits<std::int32_t>::max()))
    co_return wire::Errc::length_out_of_range;
  if (!failure_) {
    meter_.count(UpstreamEvent::requests);
    meter_.count(UpstreamEvent::sent_bytes, unsent.bytes());
  }
  while (!failure_) {
    Result<> written = unsent.write_some(*transport_);
    if (unsent.bytes() == 0) co_return ok();
    if (written) {
      co_await YieldToLoop();
    } else if (written.error() == NetErrc::would_block) {
      writable_by_ = shard_.clock().now() + kSendingMax;
      arm();
      written = co_await transport_->wait_writable();
      writable_by_ = Instant::max();
      arm();
    }
    if (!written) co_return written.error();
  }
  co_return NetErrc::closed_by_us;
}

void UpstreamConnection::let_next_send() {
  is_sending_ = !senders_.empty();
  if (!is_sending_) return;
  Completion<bool>* const next = senders_.front();
  senders_.erase(senders_.begin());
  next->complete(true);
}

Task<NodeResult<UpstreamConnection::DuePtr>> UpstreamConnection::send(const OutgoingRequest& request,
                                                                      std::chrono::milliseconds timeout) {
  const auto self = shared_from_this();
  if (std::exchange(is_sending_, true)) {
    Completion<bool> turn;
    senders_.push_back(&turn);
    co_await turn;
  }
  DuePtr due;
  if (!request.has_response) ++silent_sent_;
  if (request.has_response && !failure_) {
    due = due_.emplace_back(std::make_shared<Due>());
    due->api = request.api;
    due->version = request.version;
    due->correlation_id = request.correlation_id;
    due->sent_at = shard_.clock().now();
    due->deadline = due->sent_at + timeout;
    due->silent_before = silent_sent_;
    meter_.count(UpstreamEvent::waits_begun);
    arm();
  }
  const auto written = co_await write(request.pieces);
  if (!written) lost(written.error());
  let_next_send();
  if (!written) co_return *failure_;
  co_return due;
}

Task<NodeResult<UpstreamResponse>> UpstreamConnection::exchange(wire::ApiKey api, std::int16_t version,
                                                                std::string_view client_id, Encode encode) {
  last_own_id_ = (last_own_id_ + 1) % std::numeric_limits<std::int32_t>::max();
  OutgoingRequest request{.api = api, .version = version, .correlation_id = last_own_id_};
  wire::Writer writer;
  const auto begun = begin_request_frame(writer, api, version, request.correlation_id, client_id);
  if (!begun) co_return begun.error();
  if (const auto encoded = encode(writer); !encoded)
    co_return node_error(NodeErrc::unsupported_request, "cannot encode a request: " + encoded.error().message());
  request.append(writer, kSizeBytes);
  const auto due = co_await send(request, kShortRequestMax);
  if (!due) co_return due.error();
  auto& response = (*due)->response;
  co_return co_await response;
}

Task<NodeResult<UpstreamResponse>> UpstreamConnection::call(MessagePair messages, std::int16_t version) {
  const auto self = shared_from_this();
  const auto encode = [messages, version](wire::Writer& writer) { return messages.encode_request(writer, version); };
  auto response = co_await exchange(messages.api_key(), version, kOwnClientId, encode);
  if (!response) co_return response.error();
  wire::Reader reader(response->body, route_->settings.response_bytes_max);
  const auto decoded = messages.decode_response(reader, version);
  if (decoded) co_return std::move(*response);
  close(node_error(NodeErrc::malformed_response,
                   fmt::format("cannot decode {}: {}", messages.response_name(), decoded.error().message())));
  co_return *failure_;
}

Task<void> UpstreamConnection::ping() {
  const Encode no_body = [](wire::Writer&) { return Result<>(ok()); };
  const auto response = co_await exchange(wire::ApiKey::API_VERSIONS, 0, kOwnClientId, no_body);
  if (!response) close(response.error());
}

std::string UpstreamConnection::local_host() const {
  sockaddr_storage local{};
  socklen_t size = sizeof local;
  return ::getsockname(transport_->fd(), reinterpret_cast<sockaddr*>(&local), &size) == 0 ? printed_address(local) : "";
}

void UpstreamConnection::learn_versions(const wire::ApiVersionsResponse& response) {
  for (const auto& api : response.api_keys) {
    if (wire::find_request(static_cast<wire::ApiKey>(api.api_key)) == nullptr) continue;
    const auto key = static_cast<std::size_t>(api.api_key);
    if (key >= versions_.size()) versions_.resize(key + 1);
    versions_[key] = {api.min_version, api.max_version};
  }
}

Task<NodeResult<wire::VersionRange>> UpstreamConnection::versions_of(wire::ApiKey api) {
  const auto self = shared_from_this();
  if (versions_.empty()) {
    wire::ApiVersionsRequest request;
    wire::ApiVersionsResponse response;
    const MessagePair messages(request, response);
    const auto received = co_await call(messages, 0);
    if (!received) co_return received.error();
    if (response.error_code != wire::ErrorCode::NONE) {
      co_return node_error(
          NodeErrc::malformed_response,
          fmt::format("{}: ApiVersions failed with {}", address_.to_string(), wire::name(response.error_code)));
    }
    learn_versions(response);
  }
  const auto key = static_cast<std::size_t>(api);
  co_return key < versions_.size() ? versions_[key] : wire::VersionRange();
}

}  // namespace muir::server
