#pragma once

#include <string_view>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Checks that this broker and every registered one, fenced or not, can encrypt the records of `tenant`.  The error
// names the first broker that cannot: Apache Kafka, or Muir without a key source.  It is meant for the operator.
ConfigResult<> check_can_encrypt(const MetadataImage& image, const BrokerConfig& config, std::string_view tenant);

}  // namespace muir::server
