#pragma once

#include <optional>

#include "storage/log/segment/time_index.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/record/decompression_limits.h"

namespace muir::storage {

// The first record of one whole batch that is at or after `from` and has at least `timestamp`.  Decompresses where it
// must.  Fails with corrupt_segment when the records cannot be read, with invalid_record when they are above `limits`.
Result<std::optional<TimestampOffset>> first_record_at_or_after(ByteView batch, std::int64_t timestamp, Offset from,
                                                                wire::DecompressionLimits limits);

}  // namespace muir::storage
