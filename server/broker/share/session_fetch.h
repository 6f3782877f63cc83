#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "server/broker/share/session_partitions.h"
#include "server/broker/share/share_fetch.h"

namespace muir::server {

// The partitions of a session that one ShareFetch visits: those that are due when it begins, or become due while it
// waits.  The others have no item, and cost nothing.
// Owner: the handler of the request, on its shard.
class SessionFetch {
 public:
  // Returns the error of a partition that does not exist, or that the client may not read.
  using Admit = std::function<wire::ErrorCode(const SessionPartition&)>;

  SessionFetch(std::shared_ptr<SessionPartitions> session, SessionPartitions::Turn turn, Admit admit);

  // Awaited for each partition before it is admitted.  May be empty.
  std::function<Task<void>(const SessionPartition&)> before_admission;

  const std::shared_ptr<SessionPartitions>& session() const { return session_; }
  const SessionPartitions::Turn& turn() const { return turn_; }

  // The items so far, in the order of this turn.
  const std::map<std::uint64_t, ShareFetchItem>& items() const { return items_; }

  // Adds an item for each due partition that has none.  Returns the items of the due partitions without an error, in
  // the order of this turn; with `only_new`, those that were added.  The next partition that becomes due wakes `wait`.
  Task<std::vector<ShareFetchItem*>> collect(std::shared_ptr<FetchWait> wait, bool only_new);

  // Returns whether a fetch without records responds before its deadline.
  bool is_useless_to_wait(const ShareFetchQuery& query) const;

  // Tells the session which partitions have an error in the response.
  void end();

 private:
  const std::shared_ptr<SessionPartitions> session_;
  const SessionPartitions::Turn turn_;
  const Admit admit_;
  std::map<std::uint64_t, ShareFetchItem> items_;  // By the distance from the first position, which wraps around.
};

}  // namespace muir::server
