#include "server/client/connection/broker_client.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/client/connection/detour.h"
#include "server/config/files/config_text.h"
#include "server/metadata/calls/kafka_probe.h"
#include "wire/base/kept_texts.h"

namespace muir::server {
namespace {

// Adds a hint, because a TLS listener closes a plaintext connection without a reason.
ClientError describe(const NodeError& error, const Dialer& dialer) {
  if (dialer.has_tls() || error.code != NodeErrc::connection_lost) return client_error(error.message);
  return client_error(error.message +
                      " (if this listener uses TLS, set security.protocol=SSL or SASL_SSL in a file for "
                      "--command-config; the port of the console or another HTTP port is no Kafka listener)");
}

std::chrono::milliseconds time_left(const Detour& detour) {
  return std::chrono::ceil<std::chrono::milliseconds>(detour.deadline - std::chrono::steady_clock::now());
}

}  // namespace

std::string format_address(std::string_view host, std::int32_t port) {
  return NodeAddress{std::string(host), static_cast<std::uint16_t>(port)}.to_string();
}

ClientResult<BrokerClient> BrokerClient::connect_by_detour(const std::string& address, const Dialer& dialer) {
  const Detour& detour = *dialer.detour();
  const auto failed = [&](std::string_view why) {
    detour.on_failure(why);
    return client_error("cannot connect to " + address);
  };
  if (time_left(detour).count() <= 0) return client_error("the request has taken too long");
  const auto real = detour.addresses.find(address);
  if (real == detour.addresses.end()) return failed("no broker has the address " + address);
  auto connection = dialer.connect(real->second);
  if (!connection) return failed(connection.error().message);
  BrokerClient client(address, dialer, std::move(*connection));
  const auto introduced = detour.introduce(client);
  if (introduced) return client;
  const ClientError& error = introduced.error();
  return error.code == wire::ErrorCode::POLICY_VIOLATION ? error : failed(error.message);
}

ClientResult<BrokerClient> BrokerClient::connect(const std::string& address, const Dialer& dialer) {
  if (dialer.detour() != nullptr) return connect_by_detour(address, dialer);
  return dialer.wait_for(open(address, dialer));
}

Task<ClientResult<BrokerClient>> BrokerClient::open(std::string address, const Dialer& dialer) {
  auto opening = dialer.open(address);
  auto connection = co_await opening;
  if (!connection) co_return describe(connection.error(), dialer);
  co_return BrokerClient(std::move(address), dialer, std::move(*connection));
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

std::string BrokerClient::describe_unserved(MessagePair messages) const {
  const bool is_controller = versions().of(wire::ApiKey::METADATA) < 0 && versions().of(wire::ApiKey::VOTE) >= 0;
  return fmt::format("{} does not serve {}{}", address_, messages.request_name(),
                     is_controller ? ": it is a controller's listener, and this command needs a broker's" : "");
}

ClientResult<ResponseFrame> BrokerClient::exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                                   std::int16_t version_max) {
  const Detour* const detour = dialer_.detour();
  if (detour != nullptr) {
    timeout = std::min(timeout, time_left(*detour));
    if (timeout.count() <= 0) connection_->close();
  }
  auto frame = dialer_.wait_for(connection_->exchange(messages, timeout, version_max));
  if (frame) return std::move(*frame);
  std::string why = frame.error().message;
  if (detour != nullptr) why = is_open() ? "an argument is too long for the protocol" : "no response from " + address_;
  return client_error(std::string(messages.request_name()) + ": " + why);
}

ClientResult<bool> BrokerClient::is_apache_kafka(std::chrono::milliseconds timeout) {
  if (is_apache_kafka_) return *is_apache_kafka_;
  if (versions().of(wire::ApiKey::DESCRIBE_CLUSTER) < 0) return true;
  const wire::DescribeClusterRequest clock = clock_request();
  wire::DescribeClusterResponse cluster;
  const auto described = exchange(MessagePair(clock, cluster), timeout, 0);
  if (!described) return described.error();
  if (has_clock(cluster) || cluster.brokers.empty()) return is_apache_kafka_.emplace(false);
  KeptTexts ids;
  wire::DescribeConfigsRequest request;
  for (const auto& broker : cluster.brokers) {
    const bool is_this_one = fmt::format("{}:{}", broker.host, broker.port) == address_;
    if (is_this_one) request.resources.clear();
    add_own_key(request, ids(std::to_string(broker.broker_id)));
    if (is_this_one) break;
  }
  wire::DescribeConfigsResponse settings;
  const auto read = exchange(MessagePair(request, settings), timeout, request.kVersions.max);
  if (!read) return read.error();
  return is_apache_kafka_.emplace(lacks_own_key(settings));
}

}  // namespace muir::server
