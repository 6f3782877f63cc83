#pragma once

#include <optional>

#include "server/metadata/image/metadata_image.h"
#include "server/replica/directories/log_manager.h"

namespace muir::server {

// Returns the broker epoch of the last clean stop, unless a replicated log may have lost records since.  The controller
// keeps only such a broker eligible as a leader (KIP-966).  `stored` is the metadata on the broker's disk.  Blocks.
std::optional<std::int64_t> confirmed_clean_stop(LogManager& logs, const MetadataImage& stored, NodeId self);

}  // namespace muir::server
