#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/task.h"

namespace muir::server {

class BufferPool;
class Pool;
class RequestMemory;

// A counted reference to the memory that holds request frames.  The last reference returns the memory to its pool.
// Used on one shard only: the count is not atomic.
class BufferRef {
 public:
  BufferRef() = default;
  BufferRef(const BufferRef& other);
  BufferRef(BufferRef&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  BufferRef& operator=(BufferRef other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~BufferRef();

  explicit operator bool() const { return block_ != nullptr; }
  std::byte* data() const;
  std::size_t capacity() const;
  bool is_shared() const;              // There are other references to the same memory.
  void note_written(std::size_t end);  // The bytes up to `end` now use memory.

 private:
  friend class BufferPool;
  struct Block;
  explicit BufferRef(Block* block) : block_(block) {}
  Block* block_ = nullptr;
};

// The buffer memory of one shard's connections.  A chunk holds many small frames, or the beginning of a large one.  A
// large frame gets an anonymous mapping of its declared size; the kernel allocates its pages when the bytes arrive.
// The pool keeps a few unused mappings, so that a stream of large requests does not cause page faults for every
// request.
// Owner: a shard; outlives every BufferRef.
class BufferPool {
 public:
  static constexpr std::size_t kChunkBytes = 64 * 1024;
  static constexpr std::size_t kKeptChunks = 128;  // One for each socket of a loop turn.
  static constexpr std::size_t kKeptMappings = 64;
  static constexpr std::size_t kKeptMappingBytesMax = 16 * 1024 * 1024;  // For one mapping.
  static constexpr std::size_t kKeptBytesMax = 16 * 1024 * 1024;         // For all kept mappings together.
  static constexpr std::size_t kUnmappedAtOnceMax = 1024 * 1024;         // Written bytes; about 100 microseconds.

  BufferPool() = default;
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;
  ~BufferPool();

  // From now on `threads` unmaps larger mappings, and `memory` is charged with them until then.  The shard's tasks()
  // wait for that.
  void unmap_on(Pool& threads, RequestMemory& memory) {
    threads_ = &threads;
    memory_ = &memory;
  }

  BufferRef chunk();

  // Returns at least `bytes` of address space, or an empty reference if the system has none left.
  BufferRef mapping(std::size_t bytes);

  std::size_t in_use() const { return in_use_; }
  std::size_t kept_chunks() const { return chunks_.size(); }

 private:
  friend class BufferRef;
  void give_back(BufferRef::Block* block);
  BufferRef::Block* take_kept(std::size_t bytes);
  void keep(BufferRef::Block* block);
  void unmap(BufferRef::Block* block);
  Task<void> unmap_in_background(BufferRef::Block* block);

  std::vector<BufferRef::Block*> chunks_;
  std::vector<BufferRef::Block*> mappings_;  // Oldest first.
  std::size_t kept_bytes_ = 0;               // The total size of mappings_.
  std::size_t in_use_ = 0;
  Pool* threads_ = nullptr;
  RequestMemory* memory_ = nullptr;
};

}  // namespace muir::server
