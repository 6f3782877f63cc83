#pragma once

#include <optional>
#include <string>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/process/migration/findings.h"
#include "storage/raft/voter_set.h"

namespace muir::server::migration {

// The state of a cluster, as stored in one node's directories.
struct StoredCluster {
  std::string id;
  MetadataImagePtr image;  // Null if the metadata log cannot be read.
  storage::VoterSet voters;
  bool is_only_voter = false;
};

// Opens the directories and the metadata log as the start does, but changes no file.  Also checks the permissions of
// the partitions, and the features and dynamic settings in the metadata.  Returns nothing if the metadata directory is
// not usable.
std::optional<StoredCluster> check_storage(const BrokerConfig& config, Findings& findings);

// Reports a finalized level of a feature that Muir does not have.
void check_feature(const std::string& name, FeatureLevel level, Findings& findings);

}  // namespace muir::server::migration
