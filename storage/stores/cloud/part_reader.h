#pragma once

#include <cstddef>

#include "storage/stores/object_store.h"

namespace muir::storage {

// Cuts the pieces of a source into parts of one size.  It keeps one part, so that a request can be repeated.
class PartReader {
 public:
  PartReader(const ObjectStore::Source& source, std::size_t part_bytes) : source_(source), part_bytes_(part_bytes) {}

  // Reads the next part.  Only the first part of an empty source is empty.
  StoreResult<> advance();

  ByteView part() const { return part_; }
  bool is_last() const { return rest_.empty(); }
  std::uint64_t total_bytes() const { return total_bytes_; }

 private:
  const ObjectStore::Source& source_;
  std::size_t part_bytes_;
  OwnedBytes part_;
  ByteView rest_;  // The bytes of the last piece that follow the part.
  std::uint64_t total_bytes_ = 0;
};

}  // namespace muir::storage
