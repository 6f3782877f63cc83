#pragma once

#include <memory>
#include <vector>

#include "server/replica/fetching/fetch_wait.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The share fetches that want to know when one share partition, or one session, has more to offer.  They may run on any
// shard.  A fetch that has ended need not remove itself.
// Owner: a SharePartition or a SessionPartitions.  Bound: one entry for each fetch in progress at the last add().
class WaitingFetches {
 public:
  // `wait` belongs to `shard`.
  void add(Shard& shard, const std::shared_ptr<FetchWait>& wait);

  bool empty() const;

  // Wakes and removes all.  `tasks` gets the messages to other shards.
  void wake_all(TaskGroup& tasks);

 private:
  struct Fetch {
    Shard* shard;
    std::weak_ptr<FetchWait> wait;
  };

  std::vector<Fetch> fetches_;
};

}  // namespace muir::server
