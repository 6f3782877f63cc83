#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/bytes.h"
#include "wire/codec/error_code.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// One resource that a request changes, with the names that the client uses.  No text is a secret.
struct RequestedChange {
  wire::ApiKey api{};
  std::string_view type;  // Topic, Group, Broker, User, Acl, Quota, Tenant and so on.
  std::string name;
  std::string details;
  std::optional<wire::ErrorCode> outcome;  // Nothing if the response does not have it.
  std::string_view tenant;                 // Set if the operator names something inside of this tenant.
};

// A request and its response as they cross a client's connection.
struct EncodedExchange {
  wire::ApiKey api{};
  std::int16_t version = 0;
  ByteView request;                  // Without its header.
  std::optional<ByteView> response;  // The same.  Nothing if the client gets none.
  std::size_t decoded_bytes_max = 0;
};

// Returns whether the audit log has the changes that this API makes.
bool makes_audited_changes(wire::ApiKey api);

// Calls `visit` for each change.  A request that is malformed or only validates has none.  Pure.
void visit_changes(const EncodedExchange& exchange, const std::function<void(const RequestedChange&)>& visit);

}  // namespace muir::server
