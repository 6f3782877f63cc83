#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/schema/api_key.h"

// Classifies requests for the switch of a link (docs/features/proxy.md).
namespace muir::server {

enum class RequestEffect : std::uint8_t {
  none,           // It changes nothing that a link copies, and an outdated response does no harm.
  read,           // Its response moves the position of a consumer.
  waiting_write,  // It can change the cluster, and waits for records or for other clients.
  write,
};

// Returns `write` for every API that is not known to have another effect.
RequestEffect effect_of(wire::ApiKey api);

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
