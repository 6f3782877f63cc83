#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "storage/disk/memory_file.h"

namespace muir::storage {

// Reuses large buffers, because new ones cost a page fault for each 4 KiB.  Any thread may use it and free a buffer.
class TransferBuffers : public std::enable_shared_from_this<TransferBuffers> {
 public:
  explicit TransferBuffers(std::size_t idle_bytes_max) : idle_bytes_max_(idle_bytes_max) {}

  // Returns the size of the buffer that take() returns.
  static std::size_t capacity_for(std::size_t size_bytes);
  // Returns a buffer with undefined content.
  std::shared_ptr<MemoryFile> take(std::size_t size_bytes);

 private:
  static constexpr std::size_t kIdleBuffersMax = 256;

  std::unique_ptr<MemoryFile> take_idle(std::size_t capacity);
  void keep(std::unique_ptr<MemoryFile> buffer);

  const std::size_t idle_bytes_max_;
  std::mutex mutex_;
  std::deque<std::unique_ptr<MemoryFile>> idle_;  // The newest is first.
  std::size_t idle_bytes_ = 0;
};

// Limits the memory of records between their read and their delivery.  A tenant's limit is a third of the free memory,
// so one alone gets a quarter, and several leave room for the next.  Topics without a tenant get three quarters.
// The last read may exceed a limit.  Any thread may use it.
class ReturnedMemory : public std::enable_shared_from_this<ReturnedMemory> {
 public:
  explicit ReturnedMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Counts `size_bytes` until the result is destroyed.  Returns null at the limit.
  std::shared_ptr<void> try_reserve(const std::string& tenant, std::size_t size_bytes);
  // Counts a buffer until the result is destroyed.
  FilePtr track(const std::string& tenant, std::shared_ptr<MemoryFile> buffer);

 private:
  std::shared_ptr<void> add(const std::string& tenant, std::size_t size_bytes, FilePtr kept);

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::map<std::string, std::size_t> tenant_bytes_;
  std::size_t bytes_ = 0;
};

}  // namespace muir::storage
