#include "server/kraft/channel/remote_controller.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>

#include "server/errors/replica_errc.h"
#include "server/runtime/log.h"
#include "server/transport/node_client_pool.h"
#include "server/transport/request_frame.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/default_principal_data.h"
#include "wire/schema/envelope_request.h"
#include "wire/schema/envelope_response.h"

namespace muir::server {
namespace {

constexpr std::int16_t kPrincipalVersion = 0;

// The groups of requests that share connections.
enum class ControllerLane {
  session,  // Keeps the broker alive.
  isr,      // Producers with acks=all wait for it.
  node,     // Other requests of the node itself that may be sent twice.
  voters,   // Changes of the quorum, which wait for a controller to catch up.
  clients,
};
constexpr std::size_t kVoterConnections = 2;
constexpr std::size_t kClientConnections = 4;

ControllerLane lane_of(wire::ApiKey api) {
  switch (api) {
    case wire::ApiKey::BROKER_HEARTBEAT:
    case wire::ApiKey::BROKER_REGISTRATION:
      return ControllerLane::session;
    case wire::ApiKey::ALTER_PARTITION:
      return ControllerLane::isr;
    case wire::ApiKey::ALLOCATE_PRODUCER_IDS:
    case wire::ApiKey::API_VERSIONS:
    case wire::ApiKey::ASSIGN_REPLICAS_TO_DIRS:
    case wire::ApiKey::CONTROLLER_REGISTRATION:
    case wire::ApiKey::UPDATE_RAFT_VOTER:
      return ControllerLane::node;
    case wire::ApiKey::ADD_RAFT_VOTER:
    case wire::ApiKey::REMOVE_RAFT_VOTER:
      return ControllerLane::voters;
    default:
      return ControllerLane::clients;
  }
}

// Returns the principal in the format of Kafka's DefaultKafkaPrincipalBuilder.
Result<OwnedBytes> serialize(const RemoteController::Client& client) {
  wire::Writer writer;
  writer.write_int16(kPrincipalVersion);
  wire::DefaultPrincipalData data;
  data.type = client.principal.type;
  data.name = client.principal.name;
  if (!client.token.empty()) data.unknown_tagged_fields.add(RemoteController::kTokenTag, as_bytes(client.token));
  if (!client.proof.empty()) data.unknown_tagged_fields.add(RemoteController::kProofTag, as_bytes(client.proof));
  const auto encoded = encode(writer, kPrincipalVersion, data);
  if (!encoded) return encoded.error();
  return writer.take();
}

// Returns the 4 or 16 bytes of an address.
OwnedBytes address_bytes(const std::string& host) {
  OwnedBytes bytes(sizeof(in6_addr));
  if (::inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1) return bytes;
  bytes.resize(sizeof(in_addr));
  ::inet_pton(AF_INET, host.c_str(), bytes.data());
  return bytes;
}

// A busy controller of Apache Kafka lets requests time out in its queue.
bool is_worth_repeating(wire::ErrorCode error) {
  return error == wire::ErrorCode::NOT_CONTROLLER || error == wire::ErrorCode::REQUEST_TIMED_OUT;
}

wire::ApiVersionsRequest api_versions_request() {
  wire::ApiVersionsRequest request;
  request.client_software_name = "muir";
  request.client_software_version = "1";
  return request;
}

}  // namespace

// The connections of one shard.  They are opened when a request needs them.
class RemoteController::Connections {
 public:
  explicit Connections(const NodeDialer& dialer)
      : lanes_{NodeClientPool(dialer, 1), NodeClientPool(dialer, 1), NodeClientPool(dialer, 1),
               NodeClientPool(dialer, kVoterConnections), NodeClientPool(dialer, kClientConnections)} {}

  NodeClientPool& of(ControllerLane lane) { return lanes_[static_cast<std::size_t>(lane)]; }

  void disconnect_others(const NodeAddress& address) {
    for (NodeClientPool& lane : lanes_) lane.disconnect_others(address);
  }
  void close() {
    for (NodeClientPool& lane : lanes_) lane.close();
  }

 private:
  std::array<NodeClientPool, static_cast<std::size_t>(ControllerLane::clients) + 1> lanes_;
};

RemoteController::RemoteController(NodeId self, const ActiveController& active, const std::vector<Shard*>& shards,
                                   Pool& pool, std::shared_ptr<const NodeSecurity> security, Settings settings)
    : self_(self),
      active_(active),
      shards_(shards),
      pool_(pool),
      security_(std::move(security)),
      settings_(settings),
      connections_(shards.size()) {}

RemoteController::~RemoteController() = default;

RemoteController::Connections& RemoteController::connections() {
  auto& connections = connections_[Shard::current()->id().value];
  if (!connections) {
    NodeDialer::Settings dialing;
    dialing.silence_max = settings_.silence_max;
    connections = std::make_unique<Connections>(NodeDialer(*Shard::current(), &pool_, security_, std::move(dialing)));
  }
  return *connections;
}

void RemoteController::note_outcome(const NodeAddress& address, const NodeResult<ResponseFrame>& frame) {
  if (frame) return failures_.note_success(address);
  const NodeError& error = frame.error();
  if (error.code == NodeErrc::closed_by_us || error.code == NodeErrc::unsupported_request) return;
  if (failures_.note_failure(address, error.message, Shard::current()->clock().now()))
    log_warn("Failed to reach the active controller: trying again", field("error", error.message));
}

// Waits before the next attempt.  Fails after the deadline.
Task<Result<void>> RemoteController::pause(Instant deadline) {
  const Instant now = Shard::current()->clock().now();
  if (is_closed_ || now >= deadline) co_return ReplicaErrc::request_timed_out;
  co_await sleep_until(now + settings_.retry_backoff);
  co_return ok();
}

Task<Result<ResponseFrame>> RemoteController::send(MessagePair messages) {
  return send_as(messages.api_key(), messages);
}

// `api` is that of the request, or of the one in its Envelope.
Task<Result<ResponseFrame>> RemoteController::send_as(wire::ApiKey api, MessagePair messages) {
  const Instant deadline = Shard::current()->clock().now() + settings_.patience;
  const ControllerLane lane = lane_of(api);
  // A second CreateTopics would fail because of the first, so such requests are not given up early.
  std::optional<std::chrono::milliseconds> wait;
  if (lane != ControllerLane::voters && lane != ControllerLane::clients) wait.emplace(0);
  // A heartbeat extends the session when it arrives, so a slow response must not delay the next one either.
  auto timeout = settings_.request_timeout;
  if (api == wire::ApiKey::BROKER_HEARTBEAT) timeout = std::min(timeout, 2 * settings_.silence_max);
  for (;;) {
    const ActiveController::Leader leader = active_.get();
    if (!leader.host.empty() && !is_closed_) {
      const NodeAddress address{leader.host, leader.port};
      auto frame = co_await connections().of(lane).exchange(address, messages, timeout, wait);
      note_outcome(address, frame);
      if (frame && !is_worth_repeating(messages.error_code())) co_return std::move(*frame);
      if (!frame && frame.error().code == NodeErrc::unsupported_request) co_return frame.error().code;
    }
    const auto again = co_await pause(deadline);
    if (!again) co_return again.error();
  }
}

Task<Result<ResponseFrame>> RemoteController::forward(MessagePair messages, std::int16_t version, Client client) {
  wire::Writer writer;
  const auto begun = begin_request_frame(writer, messages.api_key(), version, 0, client.client_id);
  if (!begun) co_return begun.error().code;
  if (const auto encoded = messages.encode_request(writer, version); !encoded) co_return encoded.error();
  const auto principal = serialize(client);
  if (!principal) co_return principal.error();
  const OwnedBytes address = address_bytes(client.host);
  wire::EnvelopeRequest envelope;
  envelope.request_data = writer.bytes().subspan(sizeof(std::int32_t));
  envelope.request_principal = *principal;
  envelope.client_host_address = address;
  wire::EnvelopeResponse response;
  auto frame = co_await send_as(messages.api_key(), MessagePair(envelope, response));
  if (!frame) co_return frame.error();
  const bool was_served = response.error_code == wire::ErrorCode::NONE;
  if (!was_served) co_return make_error_code(NodeErrc::malformed_response);
  const auto body = read_response_header(response.response_data.value_or(ByteView()), messages.api_key(), version, 0);
  if (!body) co_return body.error().code;
  wire::Reader reader(*body);
  if (const auto decoded = messages.decode_response(reader, version); !decoded) co_return decoded.error();
  co_return std::move(*frame);
}

std::optional<ApiVersionTable> RemoteController::versions() const {
  if (!is_elsewhere()) return std::nullopt;
  const std::lock_guard lock(versions_mutex_);
  return versions_;
}

Task<void> RemoteController::learn_versions() {
  const auto request = api_versions_request();
  wire::ApiVersionsResponse response;
  const auto frame = co_await send(MessagePair(request, response));
  if (!frame || response.error_code != wire::ErrorCode::NONE) co_return;
  ApiVersionTable versions;
  for (const auto& api : response.api_keys) versions.set(api.api_key, api.max_version);
  const std::lock_guard lock(versions_mutex_);
  versions_ = versions;
}

Task<Result<std::map<std::string, std::int16_t>>> RemoteController::finalized_features() {
  const auto request = api_versions_request();
  wire::ApiVersionsResponse response;
  const auto frame = co_await send(MessagePair(request, response));
  if (!frame) co_return frame.error();
  std::map<std::string, std::int16_t> levels;
  for (const auto& feature : response.finalized_features) levels.emplace(feature.name, feature.max_version_level);
  co_return levels;
}

Task<void> RemoteController::leader_changed() {
  const ActiveController::Leader leader = active_.get();
  const NodeAddress address{leader.host, leader.port};
  if (leader.host.empty()) co_return;
  for (std::size_t i = 0; i < shards_.size(); ++i)
    co_await ::muir::server::call(*shards_[i], [this, i, &address] { return disconnect_on(i, address); });
}

Task<void> RemoteController::disconnect_on(std::size_t shard, NodeAddress leader) {
  if (connections_[shard]) connections_[shard]->disconnect_others(leader);
  if (shard == 0 && is_elsewhere()) Shard::current()->tasks().spawn("versions of the controller", learn_versions());
  co_return;
}

Task<void> RemoteController::close() {
  is_closed_ = true;
  for (std::size_t i = 0; i < shards_.size(); ++i)
    co_await ::muir::server::call(*shards_[i], [this, i] { return close_on(i); });
}

Task<void> RemoteController::close_on(std::size_t shard) {
  if (connections_[shard]) connections_[shard]->close();
  co_return;
}

}  // namespace muir::server
