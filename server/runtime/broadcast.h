#pragma once

#include <algorithm>
#include <cstddef>
#include <span>

#include "server/runtime/shard.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The number of shards that one shard passes a broadcast on to.
inline constexpr std::size_t kBroadcastWidth = 8;

namespace detail {

template <class F>
Task<void> broadcast_from(std::span<Shard* const> shards, std::size_t index, const F& function);

template <class F>
Task<void> pass_broadcast_on(std::span<Shard* const> shards, std::size_t index, const F& function) {
  co_await function();
  TaskGroup others;
  const std::size_t first = index * kBroadcastWidth + 1;
  for (std::size_t next = first; next < std::min(first + kBroadcastWidth, shards.size()); ++next)
    others.spawn("broadcast", broadcast_from(shards, next, function));
  co_await others.close();
}

template <class F>
Task<void> broadcast_from(std::span<Shard* const> shards, std::size_t index, const F& function) {
  const auto run_there = [shards, index, &function] { return pass_broadcast_on(shards, index, function); };
  co_await call(*shards[index], run_there);
}

}  // namespace detail

// Runs `function`, which returns a Task<void>, on each of `shards`, and waits for all.  The first shard runs it first,
// the others in parallel.  The shards form a tree, so that the work of one does not grow with their number.  A shard
// that is blocked delays only those below it.  `shards` is not empty.  Both arguments outlive the task.
template <class F>
Task<void> broadcast(std::span<Shard* const> shards, const F& function) {
  return detail::broadcast_from(shards, 0, function);
}

}  // namespace muir::server
