#pragma once

#include "server/broker/tiering/remote_metadata.h"
#include "server/broker/tiering/tiered_replica.h"
#include "server/metadata/tiering/broker_marks.h"

namespace muir::server {

// Checks that the store of this broker is that of its cluster (ADR 141).  Owner: the Tiering, on the first shard.
class StoreWatch {
 public:
  StoreWatch(TieringContext& context, RemoteMetadata& metadata) : context_(context), metadata_(metadata) {}

  // Reads the owner, and marks a store that has none if it is this cluster's.  Returns at once beside another call.
  Task<void> check_owner();
  // Lets local retention remove the segments that are due, as far as the store has them.
  Task<void> free_segments(std::shared_ptr<TieredReplica> replica, ReplicaView view);

  bool has_problem() const { return logged_problem_ && !logged_problem_->empty(); }

 private:
  static constexpr std::size_t kThreads = 3;

  Task<storage::StoreResult<bool>> adopt(StoreClaim claim, bool may_be_marked);
  // Returns why the mark in the store is not from this cluster, or an empty text.
  Task<storage::StoreResult<std::string>> renew_mark(const BrokerMarks& marks);
  Task<bool> is_vouched_for(const BrokerMarks& marks, std::int64_t own_epoch);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  bool is_checking_ = false;
  bool has_agreed_with_mark_ = false;
  std::optional<std::string> logged_problem_;
  Pool pool_{kThreads};
};

}  // namespace muir::server
