#pragma once

#include <map>
#include <memory>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/copying/copy_router.h"

namespace muir::server {

// Copies the partitions of one link that this broker leads on one shard, in the phases that allow it.
// Owner: that shard.  Callers hold a reference, because a call may end run().
class LinkCopier {
 public:
  using Epochs = std::map<PartitionId, Epoch>;

  // `context` is used only on `first_shard`.  All of these outlive the copier.
  struct Broker {
    LinkContext& context;
    Shard& first_shard;
    Pool& pool;
    const TenantCache* tenants;
  };

  LinkCopier(const Broker& broker, ShardReplicas& replicas, CopyMemory& memory);

  // Sets the partitions of a topic that are led here.  It takes effect with set_link().
  void set_topic(const TopicCopy& mark, const Epochs& led);
  // In a phase without copying, no change of a log begins after this call.
  void set_link(const LinkRecord& link, std::shared_ptr<CopyRate> rate);
  const std::map<PartitionKey, CopiedPartitionPtr>& partitions() const { return partitions_; }

  // Runs until stop().  One task.
  Task<void> run();
  void stop();

 private:
  void stop_router();
  Task<void> raise_epochs();

  const Broker broker_;
  CopyHost host_;
  std::map<PartitionKey, CopiedPartitionPtr> partitions_;
  std::shared_ptr<CopyRouter> router_;  // Null while nothing is copied.
};

}  // namespace muir::server
