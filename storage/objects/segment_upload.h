#pragma once

#include <optional>

#include "storage/objects/chunk_key.h"
#include "storage/objects/object_settings.h"
#include "storage/objects/transfer_buffers.h"

namespace muir::storage {

// Writes the three objects of a segment, the manifest last.  Returns the custom metadata.  Blocks.
StoreResult<std::optional<OwnedBytes>> write_segment_objects(ObjectStore& objects, const ObjectSettings& settings,
                                                             const KeyPairRing& keys, TransferBuffers& buffers,
                                                             const SegmentAddress& address,
                                                             const SegmentUpload& upload);

}  // namespace muir::storage
