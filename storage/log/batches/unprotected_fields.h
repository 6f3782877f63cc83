#pragma once

// The CRC of a batch does not cover its base offset and its leader epoch.  These functions find damage to them by the
// neighbours of the batch (ADR 069).

#include <cstdint>
#include <optional>

#include "storage/log/batches/batch_scanner.h"

namespace muir::storage {

// Returns the header of the batch at `position`, or nothing if no whole batch begins there.
Task<Result<std::optional<BatchHeader>>> read_header_at(FilePtr file, std::uint32_t position, std::uint32_t file_end);

// Returns the header of the batch that ends at `position`, or nothing if there is none or the file is damaged before.
// Reads all headers from the start of the file.
Task<Result<std::optional<BatchHeader>>> header_before(FilePtr file, std::uint32_t position);

// Returns whether `batch` overlaps the next batch although it would fit between its neighbours.
bool has_raised_base_offset(const BatchHeader& batch, Offset previous_end, Offset next_base);

// The leader epochs around one batch.  An epoch is missing if it is not known.
struct SurroundingEpochs {
  std::optional<Epoch> previous;
  std::optional<Epoch> stored;  // For the offsets of the batch, in leader-epoch-checkpoint.
  std::optional<Epoch> next;

  // Returns whether `epoch` is out of order and the stored one is not.  A mere difference proves nothing, because the
  // file may be the damaged one, or out of date after a crash.
  bool contradict(Epoch epoch) const;
};

// Overwrites the leader epoch of the batch at `position`, durably.
Task<Result<void>> overwrite_leader_epoch(FilePtr file, std::uint32_t position, Epoch epoch);

}  // namespace muir::storage
