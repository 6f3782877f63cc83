#include "server/net/connection_calls.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/config/connection_resource.h"
#include "server/errors/api_error.h"
#include "server/net/shard_connections.h"
#include "server/request/encode_response.h"
#include "server/request/large_request.h"
#include "server/request/login/sasl_session.h"
#include "server/request/old_clients.h"
#include "server/request/services.h"
#include "server/request/throttle.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/base/java_integer.h"
#include "wire/codec/reader.h"
#include "wire/codec/utf8.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::size_t kListedTextBytesMax = 256;  // Clients choose the names of their software, and of users.

struct ListedConnection {
  std::vector<std::pair<std::string_view, std::string>> fields;
};

// One call.  The shards use it one after the other.
struct ConnectionCall {
  ApiError set(std::string_view key, std::string_view value);
  bool selects(const Session& session) const;
  Task<void> visit(ShardConnections& home);
  void list_old_clients(Instant now);

  const Tenant* own_tenant = nullptr;  // That of the caller.
  std::uint64_t own_id = 0;
  bool closes = false;
  bool lists_old_clients = false;
  std::optional<std::string> tenant{};
  std::optional<std::string> user{};
  std::int32_t limit = kListedConnectionsDefault;
  std::int32_t count = 0;
  std::vector<ListedConnection> listed{};
  std::chrono::nanoseconds time{0};
};

// A client that has only named the address of a tenant is not yet one of its clients.
const Tenant* tenant_of_client(const Session& session) {
  return session.is_authenticated && session.tenancy != nullptr ? session.tenancy->tenant.get() : nullptr;
}

std::string mechanism_of(const Session& session) {
  if (session.tenancy != nullptr && session.tenancy->delegated_from) return "HTTP";
  if (session.sasl != nullptr) return session.sasl->mechanism();
  return session.security_protocol == SecurityProtocol::SSL ? "SSL" : "";
}

ListedConnection describe_connection(const Connection& connection, Instant now, bool is_for_operator) {
  const Session& session = connection.session();
  const auto seconds_since = [now](Instant then) { return std::to_string((now - then) / std::chrono::seconds(1)); };
  ListedConnection listed{{{"user", session.is_authenticated ? session.principal.name : ""},
                           {"mechanism", mechanism_of(session)},
                           {"host", session.client_host},
                           {"port", std::to_string(session.client_port)},
                           {"software", session.client_software_name + " " + session.client_software_version},
                           {"age_seconds", seconds_since(session.opened_at)},
                           {"idle_seconds", seconds_since(connection.last_active())}}};
  if (is_for_operator) {
    const Tenant* const tenant = tenant_of_client(session);
    listed.fields.emplace_back("tenant", tenant != nullptr ? tenant->name() : "");
    listed.fields.emplace_back("listener", session.listener_name);
  }
  for (auto& [name, value] : listed.fields) value = wire::replace_invalid_utf8(value.substr(0, kListedTextBytesMax));
  return listed;
}

ApiError ConnectionCall::set(std::string_view key, std::string_view value) {
  if (key == "user" && !value.empty()) {
    user = value;
  } else if (key == "tenant" && !value.empty()) {
    if (own_tenant != nullptr) return {ErrorCode::INVALID_REQUEST, "Only the operator can choose a tenant."};
    tenant = value;
  } else if (key == "old" && value == "true" && !closes) {
    lists_old_clients = true;
  } else if (key == "limit") {
    limit = parse_java_integer<std::int32_t>(value).value_or(0);
    if (limit < 1 || limit > kListedConnectionsMax)
      return {ErrorCode::INVALID_REQUEST, fmt::format("The limit must be from 1 to {}.", kListedConnectionsMax)};
  } else {
    return {ErrorCode::INVALID_REQUEST, "The filters of connections are user, tenant and limit, each with a value."};
  }
  return {};
}

// Each tenant has its own users, so a user without a tenant is one of the cluster.
bool ConnectionCall::selects(const Session& session) const {
  if (session.is_controller_listener || (closes && session.connection_id == own_id)) return false;
  if (user && (!session.is_authenticated || session.principal.name != *user)) return false;
  const Tenant* const of = tenant_of_client(session);
  if (own_tenant != nullptr) return of != nullptr && of->cluster_id() == own_tenant->cluster_id();
  if (tenant) return of != nullptr && of->name() == *tenant;
  return !user || session.tenancy == nullptr;
}

Task<void> ConnectionCall::visit(ShardConnections& home) {
  const auto began = CpuAccount::thread_time();
  const Instant now = home.shard.clock().now();
  for (Connection& connection : home.open) {
    if (connection.is_closed() || !selects(connection.session())) continue;
    if (closes) {
      connection.close(NetErrc::closed_by_us);
    } else if (count < limit) {
      listed.push_back(describe_connection(connection, now, own_tenant == nullptr));
    }
    ++count;
  }
  time += CpuAccount::thread_time() - began;
  co_return;
}

void ConnectionCall::list_old_clients(Instant now) {
  const std::string* const only = own_tenant != nullptr ? &own_tenant->cluster_id() : nullptr;
  for (const OldClients::Group& group : OldClients::of_process().uses(only, now)) {
    if (tenant && group.tenant != *tenant) continue;
    for (const auto& [use, last] : group.last_uses) {
      if ((user && use.user != *user) || count++ >= limit) continue;
      listed.push_back(
          {{{"tenant", only == nullptr ? group.tenant : ""},
            {"user", wire::replace_invalid_utf8(use.user)},
            {"host", use.host},
            {"client_id", wire::replace_invalid_utf8(use.client_id)},
            {"api", std::string(use.api)},
            {"version", std::to_string(use.version)},
            {"idle_seconds", std::to_string(std::max<std::int64_t>((now - last) / std::chrono::seconds(1), 0))}}});
    }
  }
}

// A connection that moves between two shards can miss the first round of closing.
Task<ApiError> run_connection_call(RequestContext& ctx, ConnectionCall& one, const AllConnections& connections) {
  Services& services = ctx.services();
  const auto budget = one.own_tenant != nullptr ? services.quotas.budget_of(*one.own_tenant) : nullptr;
  const Instant now = services.clock.now();
  if (budget && !one.closes && !budget->changes.reserve(1, now, now))
    co_return ApiError::with_default_message(ErrorCode::THROTTLING_QUOTA_EXCEEDED);
  if (one.lists_old_clients) {
    const std::function<void()> list = [&one, now] { one.list_old_clients(now); };
    co_await run_for_client(ctx, list);
  }
  for (int round = one.closes ? 2 : 1; round > 0 && !one.lists_old_clients; --round) {
    for (std::size_t shard = 0; shard < services.shards.size(); ++shard) {
      ShardConnections& home = *connections[shard];
      const auto visit = [&one, &home] { return one.visit(home); };
      co_await call(home.shard, visit);
    }
  }
  if (budget) budget->charge(one.time, services.clock.now());
  const TenantSet* const tenants = services.tenants != nullptr ? services.tenants->current() : nullptr;
  if (one.tenant && one.count == 0 && tenants != nullptr && tenants->find(*one.tenant) == nullptr) {
    const std::string name = wire::replace_invalid_utf8(one.tenant->substr(0, kListedTextBytesMax));
    co_return ApiError(ErrorCode::RESOURCE_NOT_FOUND, fmt::format("The tenant {} does not exist.", name));
  }
  co_return ApiError();
}

ApiError authorize_connection_call(RequestContext& ctx, auth::Operation operation) {
  if (ctx.may_cluster(operation)) return {};
  return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, fmt::format("Request needs {} permission.", name(operation))};
}

template <class Described>
void set_call_result(RequestContext& ctx, const ConnectionCall& one, const ApiError& error, Described& result) {
  result.resource_type = kConnectionResourceType;
  result.resource_name =
      ctx.services().config.inter_broker_listener_name.empty() ? kConnectionsOfProxy : kConnectionsOfBroker;
  result.error_code = error.code;
  if (error.message) result.error_message = ctx.keep(*error.message);
  wire::Writer count;
  count.write_int32(one.count);
  result.unknown_tagged_fields.add(kConnectionCountTag, as_bytes(ctx.keep(std::string(as_text(count.bytes())))));
}

Task<wire::DescribeConfigsResponse> answer_connection_call(RequestContext& ctx,
                                                           const wire::DescribeConfigsRequest& request,
                                                           const AllConnections& connections) {
  const auto one = std::make_shared<ConnectionCall>(ConnectionCall{ctx.session().tenant});
  ctx.keep_alive(one);
  ApiError error = authorize_connection_call(ctx, auth::Operation::DESCRIBE_CONFIGS);
  if (const auto& filters = request.resources.front().configuration_keys) {
    for (const std::string_view filter : *filters) {
      const std::size_t equals = std::min(filter.find('='), filter.size());
      if (error.code == ErrorCode::NONE)
        error = one->set(filter.substr(0, equals), filter.substr(std::min(equals + 1, filter.size())));
    }
  }
  if (error.code == ErrorCode::NONE) error = co_await run_connection_call(ctx, *one, connections);
  wire::DescribeConfigsResponse response;
  auto& result = response.results.emplace_back();
  set_call_result(ctx, *one, error, result);
  for (const ListedConnection& listed : one->listed) {
    auto& entry = result.configs.emplace_back();
    for (const auto& [name, value] : listed.fields) entry.synonyms.push_back({name, value});
  }
  co_return response;
}

Task<wire::IncrementalAlterConfigsResponse> answer_connection_call(RequestContext& ctx,
                                                                   const wire::IncrementalAlterConfigsRequest& request,
                                                                   const AllConnections& connections) {
  const Session& session = ctx.session();
  ConnectionCall one{session.tenant, session.connection_id, true};
  ApiError error = authorize_connection_call(ctx, auth::Operation::ALTER);
  for (const auto& filter : request.resources.front().configs)
    if (error.code == ErrorCode::NONE) error = one.set(filter.name, filter.value.value_or(""));
  if (error.code == ErrorCode::NONE && !one.user && !one.tenant)
    error = ApiError(ErrorCode::INVALID_REQUEST, "Name the user or the tenant whose connections are to be closed.");
  if (error.code == ErrorCode::NONE && !request.validate_only)
    error = co_await run_connection_call(ctx, one, connections);
  wire::IncrementalAlterConfigsResponse response;
  set_call_result(ctx, one, error, response.responses.emplace_back());
  co_return response;
}

// The names in these calls are the same for a tenant, so nothing is translated.
template <class Request>
PendingResponse serve_connection_request(RequestContext& ctx, ByteView body, const AllConnections& connections) {
  Request request;
  wire::Reader reader(body, ctx.decoded_bytes_max());
  if (const auto decoded = decode(reader, ctx.api_version, request); !decoded) co_return decoded.error();
  if (ctx.services().authorizer.is_remote()) co_await ctx.load_verdicts(request.table(), &request);
  auto response = co_await answer_connection_call(ctx, request, connections);
  if (ctx.throttle != nullptr) response.throttle_time_ms = co_await throttle_request(ctx);
  co_return encode_response(ctx, response);
}

}  // namespace

bool is_connection_call(RequestContext& ctx, ByteView body) {
  if (ctx.api_key != wire::ApiKey::DESCRIBE_CONFIGS && ctx.api_key != wire::ApiKey::INCREMENTAL_ALTER_CONFIGS)
    return false;
  const Session& session = ctx.session();
  const bool is_delegated = session.tenancy != nullptr && session.tenancy->delegated_from;
  if (speaks_sasl(session.security_protocol) && session.sasl == nullptr && !is_delegated) return false;
  // Only the flexible versions are used.  They begin with the number of resources plus 1, and the type of the first.
  constexpr std::int16_t kFlexibleHeader = 2;
  const auto header_version = wire::request_header_version(ctx.api_key, ctx.api_version);
  if (session.is_controller_listener || !header_version || *header_version != kFlexibleHeader) return false;
  return body.size() >= 2 && body.size() <= kSmallBodyBytesMax && body[0] == std::byte{2} &&
         body[1] == std::byte{kConnectionResourceType};
}

PendingResponse serve_connection_call(RequestContext& ctx, ByteView body, const AllConnections& connections) {
  if (ctx.api_key == wire::ApiKey::DESCRIBE_CONFIGS)
    return serve_connection_request<wire::DescribeConfigsRequest>(ctx, body, connections);
  return serve_connection_request<wire::IncrementalAlterConfigsRequest>(ctx, body, connections);
}

}  // namespace muir::server
