#pragma once

#include <map>
#include <memory>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/context/wakeups.h"
#include "server/broker/links/copying/copy_limits.h"
#include "server/metadata/image/partition_key.h"
#include "server/metadata/links/link_record.h"

namespace muir::server {

class Pool;
class ShardReplicas;
class TenantCache;

// The state that the copies of one link on one shard have in common.
// Owner: the LinkCopier.
struct CopyHost {
  Instant now() const { return shard.clock().now(); }
  // Returns whether the operator has agreed to discard what the source lacks.
  bool is_adopting() const { return link.notes.contains(kAdoptedNote); }
  // Returns null without a limit.  None applies while clients wait for a switch.
  CopyRate* rate_limit() const { return link.phase == LinkPhase::holding ? nullptr : rate.get(); }

  Shard& shard;
  ShardReplicas& replicas;
  CopyMemory& memory;
  Pool& pool;
  const TenantCache* tenants = nullptr;  // Null on a broker without tenants.
  LinkRecord link{};
  std::shared_ptr<CopyRate> rate{};
  bool may_change_logs = false;

  std::map<PartitionKey, Epoch> wanted_epochs{};  // These partitions wait for at least this leader epoch.
  Wakeups wakeups{shard};                         // Notified when `link` or `wanted_epochs` has changed.
};

}  // namespace muir::server
