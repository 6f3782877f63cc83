#pragma once

#include <cstdint>
#include <string>

#include "server/schemas/registry_call.h"
#include "server/schemas/walk.h"

namespace muir::server {

// Confluent's error codes.  The HTTP status is their first three digits.
enum class RegistryCode : std::uint16_t {
  bad_request = 400,
  unauthenticated = 401,
  no_route = 404,
  wrong_method = 405,
  request_too_large = 413,
  wrong_content_type = 415,
  too_many_requests = 429,
  unavailable = 503,
  denied = 40301,
  no_subject = 40401,
  no_version,
  no_schema,
  subject_is_deleted,
  subject_is_not_deleted,
  version_is_deleted,
  version_is_not_deleted,
  no_level,
  no_mode,
  incompatible = 40901,
  invalid_schema = 42201,
  invalid_version,
  invalid_level,
  invalid_mode,
  not_permitted,
  is_referenced,
  wrong_id,
  invalid_subject,
  too_large,
  store_failed = 50001,
  timed_out,
  forwarding_failed,
  no_leader,
};

struct RegistryError {
  RegistryReply reply() const;

  RegistryCode code = RegistryCode::store_failed;
  std::string message;
};

template <class T = void>
using RegistryResult = BasicResult<T, RegistryError>;

// Ends a request in this folder.  decide_registry_call() turns it into the response.
template <class... Arguments>
[[noreturn]] void reject_call(RegistryCode code, fmt::format_string<const Arguments&...> format,
                              const Arguments&... arguments) {
  throw RegistryError{code, schema_message(format, fmt::make_format_args(arguments...))};
}

}  // namespace muir::server
