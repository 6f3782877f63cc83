#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/mirror/restrictions.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// The state that the steps of one pass over the source's metadata share.  A check is a pass that changes nothing, so
// its errors are the problems that the link would have.
// Owner: the coroutine that makes the pass, on the first shard.
struct MirrorPass {
  static constexpr std::size_t kFindingsPerCode = 100;

  MirrorPass(LinkContext& of_broker, SourceCluster& cluster, LinkRecord record, bool only_checks);

  // Reads the settings, and requests the source's topics.
  Task<LinkResult<>> begin();

  // The texts may come from the source.
  void report(LinkSeverity severity, const std::string& code, std::string_view subject, std::string_view message);
  // Keeps the first failure of a step.  The other steps continue.
  void note(const LinkResult<>& result);

  // Fails if the link has left the phase in which the pass began.
  LinkResult<> check_phase() const;
  Task<LinkResult<>> commit(LinkChange change);
  // Called before anything here is removed or replaced.  For a standby, it fails if the source has lost data.  It
  // stores the restrictions among these changes.
  Task<LinkResult<>> prepare_to_replace(Restrictions restrictions = {});

  bool moves_tenant() const { return !settings.source_tenant.empty(); }
  bool is_drilling() const { return link.phase == LinkPhase::promoted && is_in_drill(link); }
  bool is_reversing() const { return link.phase == LinkPhase::reversing; }

  LinkContext& context;
  SourceCluster& source;
  const LinkRecord link;
  const bool is_dry;

  LinkSettings settings;
  LinkNames names;
  std::shared_ptr<const Tenant> tenant;  // May be null.
  BrokerConfig broker;                   // With its dynamic settings.
  SourceLayout layout;
  TurnBudget budget;

  std::vector<LinkFinding> findings;
  std::map<std::pair<LinkSeverity, std::string>, std::size_t> finding_counts;
  LinkResult<> outcome;
  RestrictionStore store_restrictions;
  std::optional<LinkResult<>> is_source_whole;
  std::optional<bool> source_has_acls;  // Set if it may have an authorizer.  True also if it hides them.
  std::size_t former_acls = 0;          // They remain from when this cluster served, and the source lacks them.
  bool is_halted = false;               // The source may have lost its metadata, so nothing follows it.
};

}  // namespace muir::server
