#pragma once

#include <cstddef>
#include <memory>

#include "storage/disk/file_handle.h"
#include "storage/log/files/append_queue.h"

namespace muir::storage {

// The bytes that an index file may have behind its entries.  They are removed before the next entry is written.
// Owner: the index.
class StaleTail {
 public:
  bool exists() const { return exists_; }
  void note(bool exists) { exists_ = exists_ || exists; }
  void clear() { exists_ = false; }

  // Truncates the file after `entries`, which may decrease meanwhile.  Calls take turns, so that a late truncation does
  // not remove what was written after an earlier one.
  Task<Result<void>> remove(FileHandle& handle, const std::size_t& entries, std::size_t entry_bytes) {
    if (!exists_) co_return ok();
    if (removals_ == nullptr) removals_ = std::make_unique<AppendQueue>();
    const auto turn = co_await removals_->turn();
    while (exists_) {
      const auto file = co_await handle.get();
      if (!file) co_return file.error();
      const std::size_t kept = entries;
      const auto cut = co_await (*file)->truncate(kept * entry_bytes);
      if (!cut) co_return cut;
      exists_ = entries != kept;
    }
    co_return ok();
  }

 private:
  std::unique_ptr<AppendQueue> removals_;  // Most indexes never need it.
  bool exists_ = false;
};

}  // namespace muir::storage
