#include "server/replica/partitions/resumed_copy_check.h"

#include <algorithm>

#include "storage/log/batches/batch_scanner.h"

namespace muir::server {

Task<Result<void>> ResumedCopyCheck::check_next(storage::Log& copy, storage::Log& original, std::uint64_t bytes_max) {
  next_ = std::max(next_, original.tiering().local_start_offset());
  end_ = std::min(end_, copy.log_end_offset());
  if (is_done()) co_return ok();
  const auto slice =
      co_await copy.reader().read(std::max(next_, copy.tiering().local_start_offset()), bytes_max, true, end_);
  if (!slice) co_return slice.error();
  const auto& bytes = slice->bytes;
  if (bytes.file == nullptr) co_return co_await skip_gap(original, end_);
  storage::BatchScanner scanner(bytes.file, static_cast<std::uint32_t>(bytes.position),
                                static_cast<std::uint32_t>(bytes.position + bytes.size_bytes),
                                storage::BatchScanner::kSequentialChunkBytes);
  const Offset begin = next_;
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch) co_return batch.error();
    if (!*batch) break;
    const auto skipped = co_await skip_gap(original, (*batch)->header.base_offset);
    if (!skipped) co_return skipped;
    next_ = (*batch)->header.last_offset() + 1;
  }
  if (next_ <= begin) co_return storage::Errc::corrupt_segment;
  co_return ok();
}

// The gaps of compaction are in the original too.  Where the original is damaged, it has nothing better.
Task<Result<void>> ResumedCopyCheck::skip_gap(storage::Log& original, Offset gap_end) {
  while (next_ < std::min(gap_end, original.log_end_offset())) {
    next_ = std::max(next_, original.tiering().local_start_offset());
    const auto missing = co_await original.reader().read(next_, 1, true, gap_end);
    if (missing && missing->bytes.file != nullptr) co_return storage::Errc::corrupt_segment;
    if (missing || storage::is_damage(missing.error())) break;
    if (next_ >= original.tiering().local_start_offset()) co_return missing.error();  // Otherwise retention was faster.
  }
  next_ = std::max(next_, gap_end);
  co_return ok();
}

}  // namespace muir::server
