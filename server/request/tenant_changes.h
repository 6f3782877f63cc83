#pragma once

#include <cstdint>

#include "wire/base/bytes.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The cost of a metadata change against a tenant's limits.  It is known before the handler runs, so it is the same in a
// proxy, and in a broker whose controller is in another process.
struct ChangeCost {
  // A request counts at least once for so many bytes, so that the limits also bound the growth of the logs.
  static constexpr std::int64_t kBytesPerChange = 256;
  // No request can change more: this limits the records of one operation of a controller, and the ACLs of a tenant.
  static constexpr std::int64_t kEntriesMax = 10'000;

  static ChangeCost of(wire::ApiKey api, std::int16_t version, ByteView body);

  std::int64_t entries = 0;    // The topics, ACLs, filters, resources, credentials or quota entities; at least 1.
  std::int64_t mutations = 0;  // For max.topic.mutations.per.second.
  std::int64_t changes = 0;    // For max.changes.per.second.
};

}  // namespace muir::server
