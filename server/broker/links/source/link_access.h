#pragma once

#include "server/config/broker_config.h"
#include "server/metadata/calls/link_error.h"

namespace muir::server {

// Checks the settings of a link, which come from a client, before their first use.  They must not make this broker
// call a URL, or send the content of a file or its own credentials to the source, unless its file allows that.  Key
// stores, trust stores and keytabs may have any path, as in Kafka's dynamic settings: their content is never sent.
// Blocks.
LinkResult<> check_link_access(const BrokerConfig& broker, const ConfigMap& settings);

}  // namespace muir::server
