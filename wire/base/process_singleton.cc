#include "wire/base/process_singleton.h"

#include <mutex>

namespace muir::detail {

// It is weak, because the simulation has its own.
[[gnu::weak]] void* singleton_of_process(SingletonSlot& slot, void* (*create)()) {
  if (void* const object = slot.load(std::memory_order_acquire)) return object;
  static std::recursive_mutex creating;
  const std::lock_guard lock(creating);
  if (slot.load() == nullptr) slot.store(create());
  return slot.load();
}

}  // namespace muir::detail
