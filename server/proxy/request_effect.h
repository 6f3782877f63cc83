#pragma once

#include <algorithm>
#include <cstdint>

#include "server/request/api_permissions.h"
#include "wire/base/bytes.h"
#include "wire/schema/api_key.h"

// Classifies requests for the switch of a link (docs/features/proxy.md).
namespace muir::server {

// A switch treats all writes that do not wait alike.
inline RequestEffect effect_of(wire::ApiKey api) { return std::min(api_row(api).effect, RequestEffect::write); }

// Returns whether a Metadata request can create topics.  A malformed or large one counts as such.
bool may_create_topics(std::int16_t version, ByteView body);

// The broker of the new cluster that gets a request which was meant for the old one.
enum class RelayTarget : std::uint8_t {
  nobody,  // The connection closes, and the client repeats the request.
  any_broker,
  group_coordinator,
  leaders,
};
RelayTarget relay_target_of(wire::ApiKey api, bool has_response);

}  // namespace muir::server
