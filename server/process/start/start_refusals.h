#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/files/config_error.h"
#include "server/kraft/quorum/log/metadata_log.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/metadata/image/metadata_image.h"
#include "storage/disk/disk.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Checks for clusters that this version must not run, before it changes anything.  The error is for the operator.

// Rejects a newer metadata.version, records that cannot be applied, and what the next two functions reject.
// Returns the metadata in `log`, with the records that are not committed.  Blocking.
ConfigResult<MetadataImagePtr> check_cluster(MetadataLog& log, const BrokerConfig& config);

// Rejects topics with tiered storage on a broker that has it turned off.
ConfigResult<> check_tiered_topics(const MetadataImage& image, const BrokerConfig& config);

// Rejects dynamic settings of `node` that name a class for authentication or TLS.  Apache Kafka would load it.
ConfigResult<> check_dynamic_classes(const DynamicConfigs& settings, NodeId node);

// Rejects a listener that authenticates clients by the trust store that -Djavax.net.ssl.trustStore names in the
// environment.  It would trust every authority of the system instead.
ConfigResult<> check_jvm_trust_store(const BrokerConfig& config);

// Rejects a controller that would wait for itself: the only voter has its node id but another directory id, and it
// knows no other controller to ask.
ConfigResult<> check_only_voter(const storage::VoterSet& voters, const BrokerConfig& config, const Uuid& directory_id);

// Rejects a new cluster that would start at a newer metadata.version.  `bootstrap` applies only if `metadata_log_dir`
// has no metadata log yet.  To be called before that log is opened, which creates it.
ConfigResult<> check_bootstrap(storage::Disk& disk, const std::string& metadata_log_dir,
                               const std::optional<std::vector<OwnedBytes>>& bootstrap, bool is_controller);

}  // namespace muir::server
