#include "server/net/buffer.h"

#include <algorithm>
#include <cstdlib>

#include <sys/mman.h>

#include "server/net/request_memory.h"
#include "server/runtime/pool.h"
#include "wire/base/check.h"

namespace muir::server {

struct BufferRef::Block {
  BufferPool* pool;
  std::byte* data;
  std::size_t capacity;
  std::size_t references;
  bool is_mapping;
  std::size_t written = 0;

  void free() {
    if (is_mapping) {
      ::munmap(data, capacity);
    } else {
      std::free(data);
    }
    delete this;
  }
};

BufferRef::BufferRef(const BufferRef& other) : block_(other.block_) {
  if (block_ != nullptr) ++block_->references;
}

BufferRef::~BufferRef() {
  if (block_ != nullptr && --block_->references == 0) block_->pool->give_back(block_);
}

std::byte* BufferRef::data() const { return block_->data; }
std::size_t BufferRef::capacity() const { return block_->capacity; }
bool BufferRef::is_shared() const { return block_->references > 1; }
void BufferRef::note_written(std::size_t end) { block_->written = std::max(block_->written, end); }

BufferPool::~BufferPool() {
  CHECK(in_use_ == 0);
  for (BufferRef::Block* block : chunks_) block->free();
  for (BufferRef::Block* block : mappings_) block->free();
}

BufferRef BufferPool::chunk() {
  ++in_use_;
  if (!chunks_.empty()) {
    BufferRef::Block* block = chunks_.back();
    chunks_.pop_back();
    block->references = 1;
    return BufferRef(block);
  }
  auto* data = static_cast<std::byte*>(std::malloc(kChunkBytes));
  CHECK(data != nullptr);
  return BufferRef(new BufferRef::Block{this, data, kChunkBytes, 1, false});
}

// Returns the smallest kept mapping that is large enough.  Skips mappings of more than twice the size: larger requests
// may need them.
BufferRef::Block* BufferPool::take_kept(std::size_t bytes) {
  auto best = mappings_.end();
  for (auto kept = mappings_.begin(); kept != mappings_.end(); ++kept) {
    const std::size_t capacity = (*kept)->capacity;
    if (capacity < bytes || capacity / 2 > bytes) continue;
    if (best == mappings_.end() || capacity < (*best)->capacity) best = kept;
  }
  if (best == mappings_.end()) return nullptr;
  BufferRef::Block* block = *best;
  mappings_.erase(best);
  kept_bytes_ -= block->capacity;
  return block;
}

BufferRef BufferPool::mapping(std::size_t bytes) {
  if (BufferRef::Block* const block = take_kept(bytes)) {
    ++in_use_;
    block->references = 1;
    return BufferRef(block);
  }
  // Rounded up, so that requests of similar size can reuse the mapping.
  const std::size_t capacity = (bytes + kChunkBytes - 1) / kChunkBytes * kChunkBytes;
  void* data = ::mmap(nullptr, capacity, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (data == MAP_FAILED) return {};
  ++in_use_;
  return BufferRef(new BufferRef::Block{this, static_cast<std::byte*>(data), capacity, 1, true});
}

void BufferPool::keep(BufferRef::Block* block) {
  mappings_.push_back(block);
  kept_bytes_ += block->capacity;
  while (mappings_.size() > kKeptMappings || kept_bytes_ > kKeptBytesMax) {
    kept_bytes_ -= mappings_.front()->capacity;
    unmap(mappings_.front());
    mappings_.erase(mappings_.begin());
  }
}

void BufferPool::give_back(BufferRef::Block* block) {
  --in_use_;
  if (!block->is_mapping && chunks_.size() < kKeptChunks) return chunks_.push_back(block);
  if (!block->is_mapping) return block->free();
  if (block->capacity > kKeptMappingBytesMax) return unmap(block);
  keep(block);
}

void BufferPool::unmap(BufferRef::Block* block) {
  if (threads_ == nullptr || Shard::current() == nullptr || block->written <= kUnmappedAtOnceMax) return block->free();
  Shard::current()->tasks().spawn("unmap a request", unmap_in_background(block));
}

// Other threads wait for their own mappings while one piece is unmapped.
Task<void> BufferPool::unmap_in_background(BufferRef::Block* block) {
  RequestMemory::Lease lease;
  memory_->charge(lease, memory_->account_of(":unmapping"), static_cast<std::int64_t>(block->written));
  co_await threads_->run([block] {
    for (std::size_t done = kUnmappedAtOnceMax; done < block->written; done += kUnmappedAtOnceMax) {
      ::munmap(block->data, kUnmappedAtOnceMax);
      block->data += kUnmappedAtOnceMax;
      block->capacity -= kUnmappedAtOnceMax;
    }
    block->free();
    return true;
  });
}

}  // namespace muir::server
