#pragma once

#include <atomic>

namespace muir {
namespace detail {

using SingletonSlot = std::atomic<void*>;

void* singleton_of_process(SingletonSlot& slot, void* (*create)());

}  // namespace detail

// Returns the one T of this process.  The first call creates it, and it is never destroyed.  Any thread may call it.
// Use it instead of a mutable static variable, which all nodes of a simulation would share.
template <class T>
T& process_singleton() {
  static detail::SingletonSlot slot;
  return *static_cast<T*>(detail::singleton_of_process(slot, []() -> void* { return new T; }));
}

}  // namespace muir
