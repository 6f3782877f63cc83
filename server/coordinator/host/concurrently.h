#pragma once

#include <cstddef>
#include <vector>

#include "server/runtime/yield_to_loop.h"
#include "wire/base/task.h"
#include "wire/base/task_group.h"

namespace muir::server {

namespace detail {

template <class Item, class F>
Task<void> visit_remaining(std::vector<Item>& items, std::size_t& next, TurnBudget& budget, F& visit) {
  constexpr std::size_t kVisitMicroseconds = 8;
  while (next < items.size()) {
    Item& item = items[next++];
    if (budget.is_spent(kVisitMicroseconds)) co_await budget.next();
    co_await visit(item);
  }
}

}  // namespace detail

// Calls `visit(Item&)`, which returns a Task<void>, for every item, on the calling shard.  Some hundred visits run at
// the same time, so that they wait together for replicas or for another broker.
template <class Item, class F>
Task<void> visit_concurrently(std::vector<Item>& items, F visit) {
  constexpr std::size_t kVisitsMax = 256;
  std::size_t next = 0;
  TurnBudget budget;
  TaskGroup visiting;
  while (next < items.size() && visiting.size() < kVisitsMax)
    visiting.spawn("share partitions", detail::visit_remaining(items, next, budget, visit));
  co_await visiting.close();
}

}  // namespace muir::server
