#pragma once

#include <cstddef>
#include <optional>

#include "wire/record/batch.h"
#include "wire/record/compression.h"
#include "wire/record/record.h"

namespace muir::storage {

// Reads the records of a system topic from fetched batches, of which the last may be incomplete.  It checks CRCs and
// limits, and skips control batches.
class StateRecords {
 public:
  // `batches` outlives this object.  It begins no further batch after `bytes_max` decompressed bytes, and fails at a
  // larger one.
  StateRecords(ByteView batches, std::size_t bytes_max) : rest_(batches), bytes_max_(bytes_max) {}

  // Returns null at the end, or after a failure.  The record is valid until the next call.
  const wire::RecordView* next();

  // After the last next(): the failure, and the offset after the batches that were read as a whole, or kNoOffset.
  Error error() const { return error_; }
  Offset end_offset() const { return end_offset_; }

 private:
  Result<bool> begin_batch();

  ByteView rest_;
  const std::size_t bytes_max_;
  std::size_t read_bytes_ = 0;
  wire::Decompressor decompressor_;
  std::optional<wire::RecordReader> reader_;
  wire::RecordView record_;
  Offset batch_end_ = kNoOffset;
  Offset end_offset_ = kNoOffset;
  Error error_;
};

}  // namespace muir::storage
