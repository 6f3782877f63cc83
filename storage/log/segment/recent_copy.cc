#include "storage/log/segment/recent_copy.h"

#include <deque>

namespace muir::storage {

std::shared_ptr<MemoryFile> RecentCopy::allocate(std::size_t size_bytes) {
  constexpr std::size_t kOverheadBytes = 128;
  thread_local std::deque<std::shared_ptr<MemoryFile>> copies;
  thread_local std::size_t total_bytes = 0;
  total_bytes += size_bytes + kOverheadBytes;
  for (; total_bytes > kBytesOfThreadMax; copies.pop_front())
    total_bytes -= copies.front()->bytes().size() + kOverheadBytes;
  return copies.emplace_back(std::make_shared<MemoryFile>(size_bytes));
}

}  // namespace muir::storage
