#pragma once

#include <cstdint>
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

// A rule is undefined if it has no default and does not apply, and while OPA has not loaded its policy.
enum class OpaResult : std::uint8_t { denied, allowed, undefined, not_json };

OpaResult opa_result(std::string_view body);

}  // namespace muir::server
