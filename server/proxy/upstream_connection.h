#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/net/frame_reader.h"
#include "server/proxy/proxy_services.h"
#include "server/proxy/upstream_meter.h"
#include "server/transport/message_pair.h"
#include "server/transport/node_error.h"
#include "wire/codec/writer.h"

namespace muir::wire {
struct ApiVersionsResponse;
}

namespace muir::server {

// A request for an upstream broker.  Its bytes are views, so that records are not copied.
struct OutgoingRequest {
  wire::ApiKey api{};
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  bool has_response = true;
  std::vector<ByteView> pieces;  // The frame without its size.

  // Appends the bytes of `writer` after the first `skipped`, and between them `records`, by the tokens of its
  // externals.
  void append(const wire::Writer& writer, std::size_t skipped = 0, const std::vector<ByteView>& records = {}) {
    std::size_t from = skipped;
    for (const wire::Writer::External& external : writer.externals()) {
      pieces.push_back(writer.bytes().subspan(from, external.position - from));
      pieces.push_back(records[external.token]);
      from = external.position;
    }
    pieces.push_back(writer.bytes().subspan(from));
  }
};

// A response of an upstream broker.  The views are of the frame.
struct UpstreamResponse {
  Frame frame;
  ByteView body;

  ByteView header() const { return frame.bytes.first(frame.bytes.size() - body.size()); }
};

// The connection to an upstream broker that serves one client.  Unlike a NodeConnection, it buffers no request: a
// sender waits until the socket has taken its bytes.  Responses count against the memory limit as their bytes arrive.
// After any failure every request fails.  Used on one shard; shared by its owner, its requests and its reading task.
class UpstreamConnection final : public std::enable_shared_from_this<UpstreamConnection>, private Timer {
 public:
  // Limits the wait for the responses that a broker gives at once: versions, logins and the proxy's own lookups.
  static constexpr std::chrono::seconds kShortRequestMax{30};
  // Limits the time in which a broker reads nothing of a request.
  static constexpr std::chrono::minutes kSendingMax{5};
  static constexpr std::string_view kOwnClientId = "muir-proxy";

  // Writes the body of a request.
  using Encode = std::function<Result<>(wire::Writer&)>;

  // A response that is due.  Await `response` once.
  struct Due {
    wire::ApiKey api{};
    std::int16_t version = 0;
    std::int32_t correlation_id = 0;
    Instant sent_at;
    Instant deadline;
    std::uint64_t silent_before = 0;  // The number of earlier requests without a response.
    Completion<NodeResult<UpstreamResponse>> response;
  };
  using DuePtr = std::shared_ptr<Due>;

  // `transport` comes from a dialer of `route`.
  static std::shared_ptr<UpstreamConnection> open(RoutePtr route, ProxyServices::OfShard& memory,
                                                  std::unique_ptr<Transport> transport, NodeAddress address);
  // For open() only.
  UpstreamConnection(RoutePtr route, ProxyServices::OfShard& memory, std::unique_ptr<Transport> transport,
                     NodeAddress address);

  // Returns when the socket has taken the whole request, which outlives the call.  Requests are sent in the order of
  // the calls.  The result is null for a request without a response.
  Task<NodeResult<DuePtr>> send(const OutgoingRequest& request, std::chrono::milliseconds timeout);

  // Sends a request of the proxy itself and waits for its response, at most kShortRequestMax.  `encode` writes the
  // body.
  Task<NodeResult<UpstreamResponse>> exchange(wire::ApiKey api, std::int16_t version, std::string_view client_id,
                                              Encode encode);

  // The same for a pair of messages.  Returns the memory that the decoded response has views of.
  Task<NodeResult<UpstreamResponse>> call(MessagePair messages, std::int16_t version);

  // Returns the versions of an API that the broker has, which may be none.  Sends ApiVersions unless they are known.
  Task<NodeResult<wire::VersionRange>> versions_of(wire::ApiKey api);
  void learn_versions(const wire::ApiVersionsResponse& response);

  // Makes all requests fail, in a later loop turn.  The first reason is the one that they get.
  void close(const NodeError& why);
  void close();

  const NodeAddress& address() const { return address_; }
  std::string local_host() const;  // Empty if it is unknown.
  bool is_open() const { return !failure_; }
  bool is_busy() const { return is_sending_ || !due_.empty(); }

  // Returns whether the broker may not have handled a Produce with acks=0 yet.  It handles the requests of a
  // connection in order, so the response to any later request is the proof.  ping() sends one.
  bool has_unproved_write() const { return silent_proved_ < silent_sent_; }
  Task<void> ping();

  // Called once, with the reason, after the connection has ended and its requests have failed.  May be empty.
  std::function<void(const NodeError& why, bool was_idle)> on_end;

 private:
  static Task<void> read_responses(std::shared_ptr<UpstreamConnection> self);
  void deliver(Frame frame);
  void lost(Error why);
  Task<Result<>> write(const std::vector<ByteView>& pieces);
  void let_next_send();
  void arm();
  void fired() override;

  Shard& shard_ = *Shard::current();
  const RoutePtr route_;  // Its dialer outlives the transport.
  const std::unique_ptr<Transport> transport_;
  const NodeAddress address_;
  const UpstreamMeter meter_{*route_, address_};
  FrameReader frames_;
  std::vector<DuePtr> due_;  // Oldest first.  The client's ResponseQueue limits their number.
  bool is_sending_ = false;
  std::vector<Completion<bool>*> senders_;  // They wait for their turn, oldest first.
  Instant writable_by_ = Instant::max();
  std::int32_t last_own_id_ = 0;
  std::uint64_t silent_sent_ = 0;
  std::uint64_t silent_proved_ = 0;
  std::vector<wire::VersionRange> versions_;  // By API key.  Empty: not known yet.
  std::optional<NodeError> failure_;
};

}  // namespace muir::server
