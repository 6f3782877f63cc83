#pragma once

#include <cstdint>
#include <memory>

#include "auth/acl/operation.h"
#include "server/proxy/access/error_response.h"
#include "wire/schema/api_key.h"

namespace muir::server {

class ApiCheck;
struct CheckedRequest;
using CheckMaker = std::unique_ptr<ApiCheck> (*)(const CheckedRequest&);

// The error message that Kafka sends when it denies a request of an API.
enum class Wording : std::uint8_t {
  none,
  of_error,    // "Topic authorization failed."
  permission,  // "Request needs ALTER permission."
};

// The place that Kafka gives the results of denied elements among the others.
enum class DeniedOrder : std::uint8_t { last, first, as_requested };

// How the proxy writes the denials of one API as Kafka does.  The permissions are in the ApiRow.  A group or
// transactional id at the top level of a request decides about all of it; one in a list decides about its element, as a
// topic does.
struct ApiRule {
  wire::ApiKey api;
  auth::ResourceType listed{};  // The response keeps only those of this type that the client may describe.
  bool forwards_empty = false;  // The broker acts on the request even if all of its topics are denied.
  Wording wording = Wording::none;
  DeniedOrder order = DeniedOrder::last;
  ErrorForm form{};
  const CheckMaker* check = nullptr;  // For APIs that need more than this row.
};

// Returns the defaults for an API that needs no rule.
ApiRule api_rule(wire::ApiKey api);

}  // namespace muir::server
