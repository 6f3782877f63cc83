#include "server/client/connection/broker_client.h"

#include <utility>
#include <vector>

#include "server/config/config_text.h"

namespace muir::server {
namespace {

// Adds a hint, because a TLS listener closes a plaintext connection without a reason.
ClientError describe(const NodeError& error, const Dialer& dialer) {
  const bool may_need_tls = error.code == NodeErrc::connection_lost || error.code == NodeErrc::timed_out;
  if (dialer.has_tls() || !may_need_tls) return client_error(error.message);
  return client_error(
      error.message +
      " (if this listener uses TLS, set security.protocol=SSL or SASL_SSL in a file for --command-config)");
}

}  // namespace

std::string format_address(std::string_view host, std::int32_t port) {
  return NodeAddress{std::string(host), static_cast<std::uint16_t>(port)}.to_string();
}

ClientResult<BrokerClient> BrokerClient::connect(const std::string& address, const Dialer& dialer) {
  auto connection = dialer.connect(address);
  if (!connection) return describe(connection.error(), dialer);
  return BrokerClient(address, dialer, std::move(*connection));
}

ClientResult<BrokerClient> BrokerClient::connect_to_any(const std::string& bootstrap_servers, const Dialer& dialer) {
  std::vector<std::string> failures;
  for (const std::string& server : split_list(bootstrap_servers)) {
    if (server.empty()) continue;
    const auto protocol = server.find("://");  // Accepts entries copied from `listeners`.
    auto client = connect(protocol == std::string::npos ? server : server.substr(protocol + 3), dialer);
    if (client) return client;
    failures.push_back(client.error().message);
  }
  if (failures.empty()) return client_error("no broker to connect to: give at least one HOST:PORT");
  return client_error(join(failures, "; "));
}

ClientResult<ResponseFrame> BrokerClient::exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                                   std::int16_t version_max) {
  auto frame = dialer_.wait_for(connection_->exchange(messages, timeout, version_max));
  if (!frame) return client_error(std::string(messages.request_name()) + ": " + frame.error().message);
  return std::move(*frame);
}

}  // namespace muir::server
