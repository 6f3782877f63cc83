#include "server/broker/share/waiting_fetches.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

Task<void> wake_here(const std::weak_ptr<FetchWait>& wait) {
  if (const auto alive = wait.lock()) alive->moved();
  co_return;
}

Task<void> wake(Shard& shard, std::weak_ptr<FetchWait> wait) {
  co_await call(shard, [&wait] { return wake_here(wait); });
}

}  // namespace

void WaitingFetches::add(Shard& shard, const std::shared_ptr<FetchWait>& wait) {
  std::erase_if(fetches_, [&wait](const Fetch& fetch) {
    return fetch.wait.expired() || (!fetch.wait.owner_before(wait) && !wait.owner_before(fetch.wait));
  });
  fetches_.push_back({&shard, wait});
}

bool WaitingFetches::empty() const {
  return std::ranges::all_of(fetches_, [](const Fetch& fetch) { return fetch.wait.expired(); });
}

void WaitingFetches::wake_all(TaskGroup& tasks) {
  for (Fetch& fetch : std::exchange(fetches_, {}))
    if (!fetch.wait.expired()) tasks.spawn("wake a fetch", wake(*fetch.shard, std::move(fetch.wait)));
}

}  // namespace muir::server
