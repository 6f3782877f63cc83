#include "storage/objects/transfer_buffers.h"

#include <algorithm>
#include <bit>
#include <vector>

namespace muir::storage {

std::size_t TransferBuffers::capacity_for(std::size_t size_bytes) {
  const std::size_t step = std::max<std::size_t>(std::bit_floor(size_bytes) / 8, 4096);
  return (size_bytes + step - 1) / step * step;
}

std::shared_ptr<MemoryFile> TransferBuffers::take(std::size_t size_bytes) {
  auto buffer = take_idle(capacity_for(size_bytes));
  if (!buffer) buffer = std::make_unique<MemoryFile>(capacity_for(size_bytes));
  return {buffer.release(),
          [self = shared_from_this()](MemoryFile* used) { self->keep(std::unique_ptr<MemoryFile>(used)); }};
}

std::unique_ptr<MemoryFile> TransferBuffers::take_idle(std::size_t capacity) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(idle_, capacity, [](const auto& idle) { return idle->bytes().size(); });
  if (found == idle_.end()) return nullptr;
  auto buffer = std::move(*found);
  idle_.erase(found);
  idle_bytes_ -= capacity;
  return buffer;
}

void TransferBuffers::keep(std::unique_ptr<MemoryFile> buffer) {
  if (buffer->bytes().size() > idle_bytes_max_) return;
  std::vector<std::unique_ptr<MemoryFile>> surplus;  // Freed without the lock.
  const std::lock_guard lock(mutex_);
  idle_bytes_ += buffer->bytes().size();
  idle_.push_front(std::move(buffer));
  while (idle_bytes_ > idle_bytes_max_ || idle_.size() > kIdleBuffersMax) {
    idle_bytes_ -= idle_.back()->bytes().size();
    surplus.push_back(std::move(idle_.back()));
    idle_.pop_back();
  }
}

std::shared_ptr<void> ReturnedMemory::try_reserve(const std::string& tenant, std::size_t size_bytes) {
  const std::lock_guard lock(mutex_);
  const std::size_t free = bytes_max_ - std::min(bytes_, bytes_max_);
  const auto found = tenant_bytes_.find(tenant);
  const std::size_t used = found == tenant_bytes_.end() ? 0 : found->second;
  if (used >= (tenant.empty() ? free * 3 : free / 3)) return nullptr;
  return add(tenant, size_bytes, nullptr);
}

FilePtr ReturnedMemory::track(const std::string& tenant, std::shared_ptr<MemoryFile> buffer) {
  const std::lock_guard lock(mutex_);
  MemoryFile* const file = buffer.get();
  return {add(tenant, file->bytes().size(), std::move(buffer)), file};
}

std::shared_ptr<void> ReturnedMemory::add(const std::string& tenant, std::size_t size_bytes, FilePtr kept) {
  bytes_ += size_bytes;
  tenant_bytes_[tenant] += size_bytes;
  return {static_cast<void*>(this), [self = shared_from_this(), tenant, size_bytes, kept = std::move(kept)](void*) {
            const std::lock_guard lock(self->mutex_);
            self->bytes_ -= size_bytes;
            std::size_t& used = self->tenant_bytes_[tenant];
            used -= size_bytes;
            if (used == 0) self->tenant_bytes_.erase(tenant);
          }};
}

}  // namespace muir::storage
