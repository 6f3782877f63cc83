#include "server/transport/node_dialer.h"

#include <algorithm>

#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/printed_address.h"
#include "server/transport/connecting.h"
#include "server/transport/errc.h"
#include "server/transport/node_login.h"
#include "server/transport/proxy_header.h"
#include "server/transport/remote_cluster.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr std::int16_t kApiVersionsVersion = 3;  // Every broker since 2.4 supports it.

// However short `silence_max` is, a TCP handshake gets the first of these times.  A look-up, a TLS handshake and each
// request of a login get the second.
constexpr milliseconds kConnectTimeoutMin{200};
constexpr milliseconds kHandshakeTimeoutMin{3000};
// When the kernel probes a quiet connection.  Firewalls keep idle connections for several minutes.
constexpr milliseconds kQuietMin{1000};
constexpr milliseconds kQuietMax{60'000};

// Returns `timeout`, shortened to the settings' `silence_max` but not below `timeout_min`.
milliseconds shortened(milliseconds timeout, const NodeDialer::Settings& settings, milliseconds timeout_min) {
  if (settings.silence_max.count() == 0) return timeout;
  return std::min(timeout, std::max(settings.silence_max, timeout_min));
}

// Waits until `socket` is connected.  A connect() that the kernel repeats with growing pauses would notice late that
// the network works again.
Task<Result<>> until_connected(Shard& shard, Transport& socket, milliseconds timeout) {
  const SetupDeadline deadline(shard, socket, timeout);
  const auto connected = co_await socket.handshake();
  if (connected) co_return ok();
  if (deadline.has_passed()) co_return Error(ETIMEDOUT, boost::system::system_category());
  co_return connected.error();
}

std::string reason_of(const Error& error, const Transport& transport) {
  const std::string details = transport.failure();
  if (error == NetErrc::closed_by_peer) return "the connection was closed";
  return details.empty() ? error.message() : details;
}

NodeError aborted(const NodeAddress& address) {
  return node_error(NodeErrc::closed_by_us, "cannot connect to " + address.to_string() + ": interrupted");
}

// Sends `header` before all other bytes.
Result<> send_first(Transport& socket, OwnedBytes header) {
  // The send buffer of a new socket has room for far more than a header.
  const iovec piece{header.data(), header.size()};
  const auto sent = socket.try_write({&piece, 1});
  if (!sent && sent.error() == NetErrc::closed_by_peer) return Error(ECONNRESET, boost::system::system_category());
  if (!sent) return sent.error();
  if (*sent < header.size()) return Error(ENOBUFS, boost::system::system_category());
  return ok();
}

Task<NodeResult<>> expect_cluster(NodeConnection& connection, RemoteCluster& cluster, milliseconds timeout) {
  const wire::MetadataRequest request;
  wire::MetadataResponse response;
  const auto received = co_await connection.exchange(MessagePair(request, response), timeout);
  if (!received) co_return received.error();
  co_return cluster.admit(connection.address(), response);
}

}  // namespace

void ConnectAttempt::cancel() {
  is_cancelled_ = true;
  abort();
}

void ConnectAttempt::abort() {
  is_aborted_ = true;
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
  const milliseconds quiet = shortened(kQuietMax, settings_, kQuietMin);
  probe_when_quiet(*fd, quiet);
  if (settings_.silence_max.count() > 0) limit_retransmissions(*fd, 2 * quiet);
  auto transport = connecting_transport(shard_, *fd);
  Transport& socket = *transport;
  const bool has_tls = security_->tls() != nullptr;
  if (has_tls)
    transport =
        tls_client_transport(std::move(transport), security_->tls(), {address.host, address.port}, buffers_->tls);
  const SetupDeadline deadline(shard_, *transport, shortened(settings_.setup_timeout, settings_, kHandshakeTimeoutMin));
  attempt.transport_ = transport.get();
  Result<auth::Principal> shaken = auth::Principal{};
  const milliseconds connect_timeout = shortened(settings_.setup_timeout, settings_, kConnectTimeoutMin);
  auto connected = co_await until_connected(shard_, socket, connect_timeout);
  if (connected && client)
    connected = send_first(socket, encode_proxy_header(*client, {printed_address(where), address.port}));
  if (!connected) shaken = connected.error();
  if (shaken) shaken = co_await transport->handshake();
  attempt.transport_ = nullptr;
  if (shaken) co_return std::move(transport);
  if (attempt.is_aborted_) co_return aborted(address);
  if (deadline.has_passed() || shaken.error() == boost::system::errc::timed_out) {
    HostResolver::of_process().note_silent(address.host, where);
    co_return node_error(NodeErrc::unreachable, "cannot connect to " + address.to_string() + ": timed out");
  }
  const bool is_tls_error = has_tls && shaken.error().category() != boost::system::system_category();
  if (is_tls_error) count_event(ChannelEvent::failed_logins);
  const std::string what(is_tls_error ? "TLS handshake with " : "cannot connect to ");
  // A node that is starting, or at a limit, closes the connection without an alert.
  const bool is_rejected = is_tls_error && shaken.error() != NetErrc::closed_by_peer;
  const std::string why = (is_tls_error ? " failed: " : ": ") + reason_of(shaken.error(), *transport);
  NodeError error =
      node_error(is_rejected ? NodeErrc::login_failed : NodeErrc::unreachable, what + address.to_string() + why);
  error.is_of_tls_handshake = is_tls_error;
  co_return error;
}

Task<NodeResult<>> NodeDialer::learn_versions(NodeConnection& connection, milliseconds timeout) {
  wire::ApiVersionsRequest request;
  request.client_software_name = "muir";
  request.client_software_version = "1";
  wire::ApiVersionsResponse response;
  const MessagePair messages(request, response);
  const std::int16_t version = settings_.remote ? std::int16_t{0} : kApiVersionsVersion;
  const auto received = co_await connection.exchange_in(version, messages, timeout);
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
  const auto timeout = shortened(settings_.login_timeout, settings_, kHandshakeTimeoutMin);
  auto done = co_await learn_versions(connection, timeout);
  if (done && security_->login()) {
    done = co_await log_in(connection, *security_->login(), pool_, timeout);
    count_event(done ? ChannelEvent::logins : ChannelEvent::failed_logins);
  } else if (done && security_->tls() != nullptr) {
    count_event(ChannelEvent::logins);
  }
  if (done && settings_.remote && !settings_.lacks_login)
    done = co_await expect_cluster(connection, *settings_.remote, timeout);
  attempt.connection_ = nullptr;
  co_return done;
}

// The node responds to earlier requests first, so the login of a busy connection may take long.
Task<NodeResult<>> NodeDialer::renew_login(NodeConnection& connection) {
  const bool is_watched = settings_.silence_max.count() > 0 && connection.idle_time();
  const auto timeout = is_watched ? settings_.silence_max : settings_.login_timeout;
  co_return co_await log_in(connection, *security_->login(), pool_, timeout);
}

Task<NodeResult<>> NodeDialer::probe(NodeConnection& connection) {
  return learn_versions(connection, settings_.silence_max);
}

Task<NodeResult<std::unique_ptr<Transport>>> NodeDialer::dial(NodeAddress address, ConnectAttempt& attempt,
                                                              std::optional<PeerAddress> client) {
  if (!security_->problem().empty())
    co_return node_error(NodeErrc::login_failed,
                         "cannot connect to " + address.to_string() + ": " + security_->problem());
  attempt.is_aborted_ = attempt.is_cancelled();
  const auto timeout = shortened(settings_.setup_timeout, settings_, kHandshakeTimeoutMin);
  const ResolvedHost host = co_await resolve_host(address.host, pool_, timeout, &attempt.is_aborted_);
  if (attempt.is_aborted_) co_return aborted(address);
  NodeError why = node_error(NodeErrc::unreachable, address.to_string() + ": the host name does not resolve");
  if (!host.is_current) why.message += ": no name server has responded";
  for (const sockaddr_storage& where : host.addresses) {
    auto transport = co_await establish(address, where, attempt, client);
    if (transport) co_return std::move(*transport);
    // A failed handshake tells more than a refusal at another address.
    if (!why.is_of_tls_handshake) why = transport.error();
    if (attempt.is_aborted_) break;
  }
  co_return why;
}

Task<NodeResult<std::shared_ptr<NodeConnection>>> NodeDialer::connect(NodeAddress address, ConnectAttempt& attempt,
                                                                      std::optional<PeerAddress> client) {
  auto transport = co_await dial(address, attempt, std::move(client));
  if (!transport) co_return transport.error();
  auto connection =
      std::make_shared<NodeConnection>(shard_, buffers_, std::move(*transport), address, settings_.client_id);
  if (settings_.remote) connection->limit_fetch_responses();
  const auto introduced = co_await introduce(*connection, attempt);
  if (introduced) co_return std::move(connection);
  connection->close();
  co_return introduced.error();
}

}  // namespace muir::server
