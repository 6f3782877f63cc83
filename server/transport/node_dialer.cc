#include "server/transport/node_dialer.h"

#include <algorithm>

#include "server/metrics/shard_metrics.h"
#include "server/runtime/printed_address.h"
#include "server/transport/connecting.h"
#include "server/transport/errc.h"
#include "server/transport/node_login.h"
#include "server/transport/proxy_header.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

constexpr std::int16_t kApiVersionsVersion = 3;  // Every broker since 2.4 supports it.

std::string reason_of(const Error& error, const Transport& transport) {
  const std::string details = transport.failure();
  if (error == NetErrc::closed_by_peer) return "the connection was closed";
  return details.empty() ? error.message() : details;
}

// Waits until `socket` is connected, and sends `header` before all other bytes.
Task<Result<>> send_first(Transport& socket, OwnedBytes header) {
  const auto connected = co_await socket.handshake();
  if (!connected) co_return connected.error();
  // The send buffer of a new socket has room for far more than a header.
  const iovec piece{header.data(), header.size()};
  const auto sent = socket.try_write({&piece, 1});
  if (!sent && sent.error() == NetErrc::closed_by_peer) co_return Error(ECONNRESET, boost::system::system_category());
  if (!sent) co_return sent.error();
  if (*sent < header.size()) co_return Error(ENOBUFS, boost::system::system_category());
  co_return ok();
}

}  // namespace

void ConnectAttempt::cancel() {
  is_cancelled_ = true;
  abort();
}

void ConnectAttempt::abort() {
  if (transport_ != nullptr) transport_->close();
  if (connection_ != nullptr) connection_->close();
}

Task<NodeResult<std::unique_ptr<Transport>>> NodeDialer::establish(const NodeAddress& address, sockaddr_storage where,
                                                                   ConnectAttempt& attempt,
                                                                   const std::optional<PeerAddress>& client) {
  const auto fd = begin_to_connect(where, address.port, settings_.receive_buffer_bytes);
  if (!fd)
    co_return node_error(NodeErrc::unreachable,
                         "cannot connect to " + address.to_string() + ": " + fd.error().message());
  auto transport = connecting_transport(shard_, *fd);
  Transport& socket = *transport;
  const bool has_tls = security_->tls() != nullptr;
  if (has_tls) transport = tls_client_transport(std::move(transport), security_->tls(), address.host, buffers_->tls);
  const SetupDeadline deadline(shard_, *transport, settings_.setup_timeout);
  attempt.transport_ = transport.get();
  Result<auth::Principal> shaken = auth::Principal{};
  if (client) {
    OwnedBytes header = encode_proxy_header(*client, {printed_address(where), address.port});
    const auto sent = co_await send_first(socket, std::move(header));
    if (!sent) shaken = sent.error();
  }
  if (shaken) shaken = co_await transport->handshake();
  attempt.transport_ = nullptr;
  if (shaken) co_return std::move(transport);
  if (deadline.has_passed())
    co_return node_error(NodeErrc::unreachable, "cannot connect to " + address.to_string() + ": timed out");
  const bool is_tls_error = has_tls && shaken.error().category() != boost::system::system_category();
  if (is_tls_error) count_event(ChannelEvent::failed_logins);
  const std::string what = is_tls_error ? "TLS handshake with " : "cannot connect to ";
  co_return node_error(
      is_tls_error ? NodeErrc::login_failed : NodeErrc::unreachable,
      what + address.to_string() + (is_tls_error ? " failed: " : ": ") + reason_of(shaken.error(), *transport));
}

Task<NodeResult<>> NodeDialer::learn_versions(NodeConnection& connection) {
  wire::ApiVersionsRequest request;
  request.client_software_name = "muir";
  request.client_software_version = "1";
  wire::ApiVersionsResponse response;
  const MessagePair messages(request, response);
  const auto received = co_await connection.exchange_in(kApiVersionsVersion, messages, settings_.login_timeout);
  if (!received) co_return received.error();
  ApiVersionTable versions;
  for (const auto& api : response.api_keys) {
    const wire::MessageTable* known = wire::find_request(static_cast<wire::ApiKey>(api.api_key));
    if (known == nullptr) continue;
    const std::int16_t best = std::min(api.max_version, known->versions.max);
    if (best >= std::max(api.min_version, known->versions.min)) versions.set(api.api_key, best);
  }
  connection.set_versions(versions);
  co_return NodeResult<>();
}

// Requests the API versions, and logs in.
Task<NodeResult<>> NodeDialer::introduce(NodeConnection& connection, ConnectAttempt& attempt) {
  attempt.connection_ = &connection;
  auto done = co_await learn_versions(connection);
  if (done && security_->login()) {
    done = co_await log_in(connection, *security_->login(), pool_, settings_.login_timeout);
    count_event(done ? ChannelEvent::logins : ChannelEvent::failed_logins);
  } else if (done && security_->tls() != nullptr) {
    count_event(ChannelEvent::logins);
  }
  attempt.connection_ = nullptr;
  co_return done;
}

Task<NodeResult<std::unique_ptr<Transport>>> NodeDialer::dial(NodeAddress address, ConnectAttempt& attempt,
                                                              std::optional<PeerAddress> client) {
  if (!security_->problem().empty())
    co_return node_error(NodeErrc::login_failed,
                         "cannot connect to " + address.to_string() + ": " + security_->problem());
  const auto addresses = co_await resolve_host(address.host, pool_);
  NodeError why = node_error(NodeErrc::unreachable, address.to_string() + ": the host name does not resolve");
  for (const sockaddr_storage& where : addresses) {
    if (attempt.is_cancelled()) break;
    auto transport = co_await establish(address, where, attempt, client);
    if (transport) co_return std::move(*transport);
    why = transport.error();
  }
  co_return why;
}

Task<NodeResult<std::shared_ptr<NodeConnection>>> NodeDialer::connect(NodeAddress address, ConnectAttempt& attempt,
                                                                      std::optional<PeerAddress> client) {
  auto transport = co_await dial(address, attempt, std::move(client));
  if (!transport) co_return transport.error();
  auto connection =
      std::make_shared<NodeConnection>(shard_, buffers_, std::move(*transport), address, settings_.client_id);
  const auto introduced = co_await introduce(*connection, attempt);
  if (introduced) co_return std::move(connection);
  connection->close();
  co_return introduced.error();
}

}  // namespace muir::server
