#pragma once

#include "server/config/tiering/store_options.h"
#include "storage/objects/object_settings.h"

namespace muir::server {

// Returns how segments are stored and cached.  Reads the files of key pairs.
ConfigResult<storage::ObjectSettings> read_object_settings(const StoreOptions& options, const BrokerConfig& config);

}  // namespace muir::server
