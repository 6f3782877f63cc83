#pragma once

#include <utility>

#include "server/broker/links/context/copy_survey.h"
#include "server/broker/links/context/link_context.h"
#include "server/broker/links/state/linked_state.h"

namespace muir::server {

// Writes the groups and transactions of a link's source into the running coordinators of this cluster.  Each function
// makes one attempt, which can be repeated while the link has the phase_version of `link`.  Surveys list producers.
// Owner: the link's driver, on the first shard.
class StateImport {
 public:
  // `context` and `state` outlive this object.  `state` does not change during a call.
  StateImport(LinkContext& context, LinkRecord link, const LinkedState& state)
      : context_(context), link_(std::move(link)), state_(state) {}

  // Creates the internal topics that the state needs, and the salt of the link's tenant.
  Task<LinkResult<>> prepare();

  // Fails with a final error if a switch would disturb clients of this cluster, or exceed a limit.
  Task<LinkResult<>> check_conflicts(const CopySurvey& survey);

  // Removes the groups, transactions and share state of the link's scope, after its topics have become copies.
  Task<LinkResult<>> wipe();

  // --- the steps of a promotion in their order, each in a phase_version of its own
  Task<LinkResult<>> raise_coordinator_epochs(const CopySurvey& survey, bool is_failover);
  Task<LinkResult<>> import_groups(const CopySurvey& survey, bool is_failover);
  Task<LinkResult<>> import_transactions(const CopySurvey& survey, bool is_failover);
  // Called when the topics are writable.  Also imports the transactional ids that had to wait for their markers.
  Task<LinkResult<>> write_markers(const CopySurvey& survey, bool is_failover);

  // Returns the offsets that these steps cut, and the transactions that they end.
  PromotionReport report(const CopySurvey& survey, bool is_failover) const;

 private:
  LinkContext& context_;
  const LinkRecord link_;
  const LinkedState& state_;
};

}  // namespace muir::server
