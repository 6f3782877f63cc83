#pragma once

#include <string_view>

#include "server/metadata/image/broker_registration.h"

namespace muir::server {

// The feature that a broker adds to its registration if it has a source of encryption keys.  It is never finalized, and
// is not listed by ApiVersions.  Controllers of Apache Kafka store it like any other.
inline constexpr std::string_view kEncryptionFeature = "muir.encryption";

// Returns the supported levels of each feature, which are those of Apache Kafka.  A cluster that was formatted by Kafka
// has finalized every feature, and a node that lacks one cannot join it.
const SupportedFeatures& supported_features();

}  // namespace muir::server
