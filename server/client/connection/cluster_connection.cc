#include "server/client/connection/cluster_connection.h"

#include <algorithm>
#include <limits>
#include <map>

#include <fmt/format.h>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/tenant_requests.h"
#include "wire/base/task_group.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

bool is_temporary(ErrorCode code) {
  return code == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS || code == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
         code == ErrorCode::NOT_COORDINATOR || code == ErrorCode::LEADER_NOT_AVAILABLE ||
         code == ErrorCode::NOT_LEADER_OR_FOLLOWER || code == ErrorCode::OFFSET_NOT_AVAILABLE;
}

// A broker holds a DescribeQuorum until there is an active controller, and that there is none is a result too.
std::chrono::milliseconds timeout_for(wire::ApiKey api, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kElectionMax{6000};
  constexpr int kShare = 5;
  return api == wire::ApiKey::DESCRIBE_QUORUM ? std::min(timeout, std::max(kElectionMax, timeout / kShare)) : timeout;
}

}  // namespace

struct ClusterConnection::State {
  std::string bootstrap_servers;
  Dialer dialer;
  Settings settings;
  std::map<std::string, BrokerClient, std::less<>> clients;  // By address.
  bool is_aborting = false;                                  // The time of open_all() is over.

  ClientResult<BrokerClient*> client(std::string_view address) {
    if (const auto known = clients.find(address); known != clients.end()) {
      if (known->second.is_open()) return &known->second;
      clients.erase(known);
    }
    if (settings.on_progress)
      settings.on_progress(fmt::format("Connecting to {}", address == kAnyBroker ? bootstrap_servers : address));
    auto connected = address == kAnyBroker ? BrokerClient::connect_to_any(bootstrap_servers, dialer)
                                           : BrokerClient::connect(std::string(address), dialer);
    if (!connected) return connected.error();
    return &clients.emplace(address, std::move(*connected)).first->second;
  }

  Task<void> open(std::int32_t id, std::string address, ByBroker& failures) {
    if (const auto known = clients.find(address); known != clients.end() && known->second.is_open()) co_return;
    clients.erase(address);
    auto opening = BrokerClient::open(address, dialer);
    auto opened = co_await opening;
    if (opened)
      clients.emplace(address, std::move(*opened));
    else
      failures[id] = is_aborting ? address + " did not respond in time" : opened.error().message;
  }

  Task<void> abort_at(Sleep& limit) {
    is_aborting = co_await limit;
    if (is_aborting) dialer.abort_attempts();
  }

  Task<ByBroker> open_all(const ByBroker& addresses) {
    constexpr std::chrono::seconds kOpeningMax{12};  // By default, a broker that hangs is fenced within this time.
    ByBroker failures;
    is_aborting = false;
    Sleep limit(Shard::current()->timers(), Shard::current()->clock().now() + kOpeningMax);
    TaskGroup opening, limiting;
    limiting.spawn("limit", abort_at(limit));
    for (const auto& [id, address] : addresses) opening.spawn("connect", open(id, address, failures));
    co_await opening.close();
    limit.wake();
    co_await limiting.close();
    co_return failures;
  }
};

ClusterConnection::ClusterConnection(std::string bootstrap_servers, const Dialer& dialer, Settings settings)
    : state_(std::make_unique<State>(State{std::move(bootstrap_servers), dialer, std::move(settings), {}})) {}

ClusterConnection::ClusterConnection(ClusterConnection&&) noexcept = default;
ClusterConnection& ClusterConnection::operator=(ClusterConnection&&) noexcept = default;
ClusterConnection::~ClusterConnection() = default;

ClientResult<BrokerClient*> ClusterConnection::broker(std::string_view address) { return state_->client(address); }

void ClusterConnection::disconnect(std::string_view address) { state_->clients.erase(std::string(address)); }

void ClusterConnection::disconnect_all() { state_->clients.clear(); }

ClusterConnection::ByBroker ClusterConnection::connect_all(const ByBroker& addresses) {
  report_progress("Connecting to the brokers");
  if (state_->dialer.detour() == nullptr) return state_->dialer.wait_for(state_->open_all(addresses));
  ByBroker failures;
  for (const auto& [id, address] : addresses)  // A detour has one deadline for all.
    if (const auto client = broker(address); !client) failures[id] = client.error().message;
  return failures;
}

OperationResult<std::int16_t> ClusterConnection::version_of(std::string_view address, wire::ApiKey key) {
  const auto client = state_->client(address);
  if (!client) return unreachable(client.error().message);
  return (*client)->versions().of(key);
}

OperationResult<std::shared_ptr<const void>> ClusterConnection::exchange(std::string_view address, MessagePair messages,
                                                                         std::int16_t version_max) {
  const auto client = state_->client(address);
  if (!client) return unreachable(client.error().message);
  if ((*client)->versions().of(messages.api_key()) < messages.versions().min) {
    return refused(ErrorCode::UNSUPPORTED_VERSION, "", (*client)->describe_unserved(messages) + ".");
  }
  const std::optional<std::string>& tenant = state_->settings.tenant;
  auto frame = tenant ? exchange_about_tenant(**client, *tenant, messages, timeout())
                      : (*client)->exchange(messages, timeout_for(messages.api_key(), timeout()), version_max);
  if (frame) return std::make_shared<const ResponseFrame>(std::move(*frame));
  if (frame.error().code != ErrorCode::NONE) return refused(frame.error().code, "", frame.error().message);
  // The connection stays open only if the request could not be encoded, as with a name that is too long.
  return (*client)->is_open() ? invalid_argument(frame.error().message) : unreachable(frame.error().message);
}

bool ClusterConnection::pause_before_retry(const OperationError& error, const RetryTimer& timer,
                                           std::string_view awaited) const {
  if (!is_temporary(error.code) || timer.is_expired()) return false;
  report_progress(fmt::format("Waiting for {}: {}; retrying", awaited, error.name()));
  return timer.back_off();
}

void ClusterConnection::report_progress(std::string_view text) const {
  if (state_->settings.on_progress) state_->settings.on_progress(text);
}

std::chrono::milliseconds ClusterConnection::timeout() const { return state_->settings.timeout; }

bool ClusterConnection::is_about_tenant() const { return state_->settings.tenant.has_value(); }

std::int32_t ClusterConnection::broker_timeout_ms() const {
  return static_cast<std::int32_t>(
      std::min<std::int64_t>(timeout().count() * 9 / 10, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace muir::server::operations
