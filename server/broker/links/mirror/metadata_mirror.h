#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/mirror/moving_tenant.h"
#include "server/broker/links/mirror/restrictions.h"
#include "server/broker/links/mirror/state_mirror.h"
#include "server/broker/links/mirror/topic_mirror.h"
#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// The state that one pass leaves for the next.
struct MirrorMemory {
  std::optional<MovingTenant> tenant;
  TopicMirror::Memory topics;
  StateMirror state;
};

// Makes the topics, settings, ACLs and quotas in the scope of a link follow its source.
// Owner: the link's driver, on the first shard.
class MetadataMirror {
 public:
  MetadataMirror(LinkContext& context, std::shared_ptr<SourceCluster> source, RestrictionStore store_restrictions);

  // Makes one complete pass, unless the link has left the phase of `link`.  In the phase `reversing`, topics that the
  // source has too become copies.  In a drill only access follows.  One call at a time.  Closing the source ends it
  // soon.
  Task<LinkResult<>> sync(LinkRecord link);

  // Returns what the last pass could not copy.  Each of these stops a switch.
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  LinkContext& context_;
  const std::shared_ptr<SourceCluster> source_;
  const RestrictionStore store_restrictions_;
  MirrorMemory memory_;
  std::vector<std::string> problems_;
};

// Makes the steps of a check.  The results are in the pass, which has begun.
Task<void> rehearse_mirror(MirrorPass& pass);

}  // namespace muir::server
