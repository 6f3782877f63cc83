#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "auth/acl/acl.h"

// The documents that OPA's plug-in for Kafka exchanges with its server.
namespace muir::server {

class RequestContext;

struct OpaAction {
  auth::Operation operation;
  auth::Resource resource;
  auth::PatternType pattern = auth::PatternType::LITERAL;  // "Any topic" is PREFIXED, with an empty name.
};

std::string opa_query(RequestContext& ctx, const OpaAction& action);

// Returns whether a response allows the action, or nothing if it is not JSON.  One without `result` denies.
std::optional<bool> opa_result(std::string_view body);

}  // namespace muir::server
