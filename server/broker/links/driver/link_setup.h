#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// One command that talks to a source before a link has a driver.  Owner: the call, on the first shard.
class LinkSetup {
 public:
  using Findings = std::vector<LinkFinding>;

  LinkSetup(LinkContext& context, const std::string& link, LinkDefinition definition);
  LinkSetup(const LinkSetup&) = delete;
  ~LinkSetup() { abort(); }

  Task<LinkResult<Findings>> check();

  // Creates nothing if one of the findings is an error.
  Task<LinkResult<Findings>> create();

  // Makes this cluster, a former source, the destination.  Can be repeated after any failure.
  Task<LinkResult<ReversalPlan>> reverse();

  // Checks the new settings of an existing link, and reaches the source with them if they concern it.
  Task<LinkResult<>> try_settings();

  // Fails the calls to the source.
  void abort();

 private:
  LinkResult<> accept_dangers();
  Task<LinkResult<>> check_access();
  Task<LinkResult<>> connect();
  Task<LinkResult<>> store(LinkChange change);
  Task<LinkResult<LinkRecord>> ask_to_hand_over(bool is_confirmed);
  Task<LinkResult<>> inherit(const LinkRecord& other);

  LinkContext& context_;
  const LinkRecord before_;
  const LinkDefinition definition_;
  LinkRecord link_;  // As it is going to be.
  std::shared_ptr<SourceCluster> source_;
  bool is_aborted_ = false;
};

// Serves the verb `hand-over`, by which the former source of a promoted link reverses it.
Task<LinkReply> hand_over_link(LinkContext& context, LinkCall call);

// Serves the verb `delete`.
Task<LinkReply> delete_link(LinkContext& context, LinkCall call);

// Finds the records of this cluster that `source`, its promoted destination, does not have.  Changes nothing.
Task<LinkResult<ReversalPlan>> plan_reversal(LinkContext& context, SourceCluster& source, const LinkRecord& link);

}  // namespace muir::server
