#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "auth/acl/operation.h"
#include "server/proxy/access/error_response.h"
#include "wire/schema/api_key.h"

namespace muir::server {

class ApiCheck;
struct CheckedRequest;

// The clients that may use an API at all.
enum class Audience : std::uint8_t {
  everybody,
  operators,  // Clients without a tenant: the API changes or shows the whole cluster.
  nobody,
};

// The error message that Kafka sends when it denies a request of an API.
enum class Wording : std::uint8_t {
  none,
  of_error,    // "Topic authorization failed."
  permission,  // "Request needs ALTER permission."
};

// The place that Kafka gives the results of denied elements among the others.
enum class DeniedOrder : std::uint8_t { last, first, as_requested };

// How the proxy checks one API, in addition to its ApiPermissions.  An operation that is UNKNOWN is not needed.  A
// group or transactional id at the top level of a request decides about all of it; one in a list decides about its
// element, as a topic does.
struct ApiRule {
  wire::ApiKey api;
  auth::Operation topic{};
  auth::Operation or_cluster{};  // On the cluster, it replaces the permission on each topic and each listed resource.
  auth::ResourceType listed{};   // The response keeps only those of this type that the client may describe.
  Audience audience = Audience::everybody;
  bool forwards_empty = false;  // The broker acts on the request even if all of its topics are denied.
  Wording wording = Wording::none;
  DeniedOrder order = DeniedOrder::last;
  ErrorForm form{};
  std::unique_ptr<ApiCheck> (*make_check)(const CheckedRequest&) = nullptr;  // For APIs that need more than this row.
};

// Returns the rules of all APIs that a broker serves to clients, in the order of their keys.
std::span<const ApiRule> api_rules();

// Returns null for an API without a rule.
const ApiRule* find_api_rule(wire::ApiKey api);

}  // namespace muir::server
