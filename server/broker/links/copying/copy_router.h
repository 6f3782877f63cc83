#pragma once

#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "server/broker/links/copying/copy_stream.h"

namespace muir::server {

// Finds the source's leader of each copied partition of one shard, and gives the partition to a stream of that broker.
// It lasts until the link stops copying or changes its settings.
// Owner: the LinkCopier.
class CopyRouter {
 public:
  explicit CopyRouter(CopyHost& host) : host_(host) {}

  // These take effect with wake().  A partition that is retired or has a new leader leaves its stream by recheck().
  void add(CopiedPartitionPtr copy);
  void recheck(const PartitionKey& key);
  void wake();

  // Runs until stop(), and until its streams have ended.  One task.
  Task<void> run();
  void stop();

 private:
  using StreamKey = std::tuple<NodeId, bool, std::size_t>;  // The broker, whether topics have ids, and a number.

  Task<LinkResult<>> refresh(const std::vector<CopiedPartitionPtr>& copies);
  LinkResult<> route(const CopiedPartitionPtr& copy);
  void retry(const CopiedPartitionPtr& copy, const LinkError& error);
  Task<void> compare_and_retry(CopiedPartitionPtr copy);
  Task<void> watch_leaders();
  Task<void> run_stream(StreamKey key, std::shared_ptr<CopyStream> stream);

  CopyHost& host_;
  storage::AppendQueue comparisons_;  // One at a time, which limits their memory.
  std::shared_ptr<SourceCluster> source_;
  Wakeups pauses_{host_.shard};
  Wakeups watch_pauses_{host_.shard};
  std::multimap<Instant, CopiedPartitionPtr> waiting_;  // By the time of the next attempt.
  std::map<StreamKey, std::shared_ptr<CopyStream>> streams_;
  TaskGroup tasks_;
};

}  // namespace muir::server
