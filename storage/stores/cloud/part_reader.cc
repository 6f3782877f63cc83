#include "storage/stores/cloud/part_reader.h"

#include <algorithm>

namespace muir::storage {

StoreResult<> PartReader::advance() {
  constexpr std::size_t kSmallObjectBytes = 1 << 20;
  part_.clear();
  while (true) {
    if (rest_.empty()) {
      const auto piece = source_();
      if (!piece) return piece.error();
      rest_ = *piece;
    }
    const std::size_t count = std::min(rest_.size(), part_bytes_ - part_.size());
    if (count == 0) return {};
    if (part_.size() + count > kSmallObjectBytes) part_.reserve(part_bytes_);
    part_.insert(part_.end(), rest_.data(), rest_.data() + count);
    rest_ = rest_.subspan(count);
    total_bytes_ += count;
  }
}

}  // namespace muir::storage
