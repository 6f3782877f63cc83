#include <algorithm>

#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "server/runtime/host_lookup.h"
#include "server/runtime/host_resolver.h"
#include "server/runtime/pool.h"
#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"

namespace muir::server::alter_client_quotas_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AlterClientQuotasRequest;
using Response = wire::AlterClientQuotasResponse;
using Hosts = std::set<std::string, std::less<>>;

// Limits how many host names of one request are looked up, one after the other.  All others count as unknown.
constexpr std::size_t kHostLookupsMax = 100;

Response refuse(RequestContext& ctx, const Request& request, const ApiError& error) {
  Response response;
  for (const auto& request_entry : request.entries) {
    auto& entry = response.entries.emplace_back();
    entry.error_code = error.code;
    if (error.message) entry.error_message = ctx.keep(*error.message);
    for (const auto& part : request_entry.entity)
      entry.entity.push_back({.entity_type = part.entity_type, .entity_name = part.entity_name});
  }
  return response;
}

// Returns the names of `ip` entities that are not numeric addresses.
Hosts host_names(const Request& request) {
  Hosts hosts;
  for (const auto& entry : request.entries) {
    for (const auto& part : entry.entity) {
      if (part.entity_type != "ip" || !part.entity_name || part.entity_name->empty()) continue;
      std::string name(*part.entity_name);
      if (!is_numeric_host(name)) hosts.insert(std::move(name));
    }
  }
  return hosts;
}

bool names_an_address(const Request& request) {
  return std::ranges::any_of(request.entries, [](const auto& entry) {
    return std::ranges::any_of(entry.entity, [](const auto& part) { return part.entity_type == "ip"; });
  });
}

// Returns the hosts that cannot be resolved.
Task<Hosts> unknown_among(Hosts hosts, Pool& pool) {
  constexpr std::chrono::milliseconds kLookUpTimeout{10'000};
  auto host = hosts.begin();
  for (std::size_t lookups = 0; lookups < kHostLookupsMax && host != hosts.end(); ++lookups) {
    const ResolvedHost resolved = co_await HostResolver::of_process().resolve(*host, pool, kLookUpTimeout);
    host = resolved.addresses.empty() ? std::next(host) : hosts.erase(host);
  }
  co_return hosts;
}

}  // namespace

// AlterClientQuotas (API key 49): changes the quotas of users, client ids and IP addresses (KIP-546, KIP-612).
// Versions 0-1.  Forwarded to the controller; server/tenancy/quota applies the quotas.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) {
    co_return refuse(ctx, request, ApiError::with_default_message(ErrorCode::CLUSTER_AUTHORIZATION_FAILED));
  }
  if (ctx.session().tenant != nullptr && names_an_address(request)) {
    co_return refuse(
        ctx, request,
        {ErrorCode::POLICY_VIOLATION, "Only the operator of this cluster can set quotas of IP addresses."});
  }
  Hosts names = host_names(request);
  const Hosts unknown = co_await unknown_among(std::move(names), ctx.services().pool);
  auto response = co_await forward(ctx, request, &unknown);
  if (!response) co_return refuse(ctx, request, ApiError(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_client_quotas_handler
