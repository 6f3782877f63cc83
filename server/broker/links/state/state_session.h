#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "server/broker/links/source/link_names.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/broker/links/state/state_store.h"
#include "server/runtime/shard.h"

namespace muir::server {

// The objects that the readers of a source's state share, from a connection until an interruption.
// Owner: the StateReader.
struct StateSession {
  Instant now() const { return context.shard().clock().now(); }

  LinkContext& context;
  StateStore& store;
  LinkRecord link;
  std::uint32_t scope = 0;  // See StatePosition.
  std::shared_ptr<SourceCluster> source;
  LinkNames names;  // A job of the thread pool uses it only while the reader waits for that job.
  std::atomic<bool> is_cancelled{false};
};

// Replaces the state of an internal topic by the source's descriptions.  Those of groups also replace the state of
// share partitions.  After a failure the table is unchanged.
Task<LinkResult<>> describe_state(StateSession& session, FollowedTopic topic);

}  // namespace muir::server
