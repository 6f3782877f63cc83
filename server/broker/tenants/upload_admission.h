#pragma once

#include <cstdint>
#include <string>

#include "server/request/services.h"
#include "wire/base/clock.h"

namespace muir::server {

class SharedKeys;
class Tenant;

// A segment of this size is uploaded whatever the limits of its tenant.
inline constexpr std::uint64_t kLargeUploadBytesMin = 8 << 20;

// Returns whether the limits of the tenant let a small segment wait now, or nearly so.
bool are_small_uploads_held(const Tenant& tenant, Instant now);

// Returns null unless the broker has both tiered storage and encryption at rest.
SharedKeys* shared_keys_of(const Services& services);

// Returns whether a segment may go to the tiered store now, and if so counts it for its tenant.  An encrypted segment
// waits until other brokers can get its key.  A small one is limited by max.small.uploads.per.hour and max.state.bytes,
// because each upload adds records to __remote_log_metadata for ever.  Runs on a data shard.
bool admit_upload(const Services& services, const std::string& topic, std::uint64_t size_bytes);

}  // namespace muir::server
