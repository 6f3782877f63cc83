#pragma once

#include <cstdint>
#include <string>

#include "server/request/services.h"

namespace muir::server {

class SharedKeys;

// Returns null unless the broker has both tiered storage and encryption at rest.
SharedKeys* shared_keys_of(const Services& services);

// Returns whether a segment may go to the tiered store now, and if so counts it for its tenant.  An encrypted segment
// waits until other brokers can get its key.  A small one is limited by max.small.uploads.per.hour and max.state.bytes,
// because each upload adds records to __remote_log_metadata for ever.  Runs on a data shard.
bool admit_upload(const Services& services, const std::string& topic, std::uint64_t size_bytes);

}  // namespace muir::server
