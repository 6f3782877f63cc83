#pragma once

#include <optional>
#include <string>

#include "server/kraft/quorum/log/metadata_log.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// The cluster as the files of the metadata log describe it, its last records included, committed or not.  What a
// start-up looks at before it changes anything: a cluster that this version cannot follow is left to the one that can.
struct StoredMetadata {
  MetadataImagePtr image;                  // Up to the first record that cannot be applied.
  std::optional<std::string> unsupported;  // Describes that record, if it needs a newer release.
};

// Fails with a MetadataErrc for records that cannot be followed for another reason, and with what MetadataLog says.
Task<Result<StoredMetadata>> read_stored_metadata(MetadataLog& log, bool is_controller);

}  // namespace muir::server
