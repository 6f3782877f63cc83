#pragma once

#include <optional>
#include <vector>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Checks of the start that concern logins, and whose result depends on the cluster.  The error is for the operator.

// Rejects what check_token_claims() rejects, if `image` has metadata.version 4.4-IV0 or later.  Older clusters may have
// the settings of a release that did not need these keys.
ConfigResult<> check_token_rules(const BrokerConfig& config, const MetadataImage& image);

// Rejects a broker whose file lacks authorizer.class.name, if `image` has ACLs.
ConfigResult<> check_acls_are_enforced(const BrokerConfig& config, const MetadataImage& image);

// Does both, and rejects a broker that lacks the plug-in of Cyrus SASL to log in to the other brokers of `stored`.
// A controller whose metadata log is empty goes by the metadata.version of `bootstrap`.
ConfigResult<> check_logins(const BrokerConfig& config, const MetadataImage& stored,
                            const std::optional<std::vector<OwnedBytes>>& bootstrap);

// Does the same beside a node that runs on the metadata log, and also rejects a missing plug-in for the controllers.
// It reads the log only if the result depends on it, and passes if the log cannot be read.  Blocking.
ConfigResult<> check_logins_of_running_node(const BrokerConfig& config, const Uuid& directory_id);

}  // namespace muir::server
