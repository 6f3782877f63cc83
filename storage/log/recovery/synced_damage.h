#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/batches/batch_scanner.h"
#include "storage/log/files/log_mark.h"
#include "storage/log/producers/producer_state.h"

namespace muir::storage {

// Damaged bytes in the part of a segment that was synced, with an intact batch after them.
struct SyncedDamage {
  // Returns whether the damage is one batch that neither begins nor ends a transaction, and continues the sequence of
  // its producer.  Its header then gives the same `producers` and indexes as the repaired batch will.
  bool has_usable_header(const ProducerState& producers) const;

  // Returns whether the damage may contain the marker that ends the open transaction of this producer.
  bool may_end_transaction_of(ProducerId producer, const ProducerState& producers) const;

  std::optional<BatchHeader> header;  // Set if its size and its offsets fill the damage exactly.
  ScannedBatch next;
};

// Searches the first intact batch after the damage at `position`, which begins at the offset `begin`.  Returns nothing
// unless that batch begins at or below `synced_end`.  `skips_end` is that of the LogMark.
Task<Result<std::optional<SyncedDamage>>> find_end_of_damage(FilePtr file, std::uint32_t position,
                                                             std::uint32_t file_end, Offset begin, Offset synced_end,
                                                             Offset skips_end = kSkipsAnywhere);

}  // namespace muir::storage
