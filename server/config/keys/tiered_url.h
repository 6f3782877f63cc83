#pragma once

#include "server/config/files/config_error.h"

namespace muir::server {

inline constexpr const char* kTieredUrlKey = "muir.tiered.url";

// Adds the keys of Apache Kafka that muir.tiered.url stands for.  Fails if the URL is invalid, or if another key
// contradicts it.  An error never repeats the URL, which may have a secret in it by mistake.
ConfigResult<> expand_tiered_url(ConfigMap& keys);

}  // namespace muir::server
