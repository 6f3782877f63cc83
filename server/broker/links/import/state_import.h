#pragma once

#include <utility>

#include "server/broker/links/context/copy_survey.h"
#include "server/broker/links/context/link_context.h"
#include "server/broker/links/import/import_plan.h"
#include "server/broker/links/state/linked_state.h"

namespace muir::server {

// Writes the groups and transactions of a link's source into the running coordinators of this cluster.  Each function
// makes one attempt, which can be repeated while the link has the phase_version of `link`.  Surveys list producers.
// Owner: the link's driver, on the first shard.
class StateImport {
 public:
  enum class Step : std::uint8_t {
    conflicts,  // Fails with a final error if a switch would disturb clients of this cluster, or exceed a limit.
    // The steps of a promotion in order, each in a phase_version of its own:
    coordinator_epochs,
    groups,
    transactions,
    markers,  // When the topics are writable.  Also imports the transactional ids that had to wait for their markers.
    late_markers,  // After the promotion, for the partitions that were offline.
  };

  // `context` and `state` outlive this object.  `state` does not change during a call.
  StateImport(LinkContext& context, const LinkRecord& link, const LinkedState& state, const CopySurvey& survey,
              bool is_failover, const TransactionalIds& ids = {});

  // If the link has to infer its transactional ids, limits the import to them, and returns them.  They are those that
  // have written to the copies, and those that the proxies have seen.  `used` is missing if they do not know.
  Task<LinkResult<TransactionalIds>> infer_ids(TransactionalIds used);

  // First creates the internal topics that the state needs, and the salt of the link's tenant.  With `skips_offline` it
  // writes no marker to a copy that takes no writes.
  Task<LinkResult<>> run(Step step, bool skips_offline = false);

  // Removes the link's groups, transactions and share state, after its topics have become copies.  After a drill these
  // are only the imported ones, and the transactional ids that have written to the copies.
  Task<LinkResult<>> wipe(std::vector<LinkRange> discarded = {});

  // Returns the offsets that a promotion cuts, and the transactions that it ends.
  PromotionReport report() const;
  std::vector<LinkedMember> members() const;

 private:
  Task<LinkResult<>> prepare();
  Task<LinkResult<>> run_in(const ImportScope& scope, Step step, bool skips_offline);
  std::set<std::string> group_ids() const;

  LinkContext& context_;
  const LinkRecord link_;
  const LinkedState& state_;
  std::vector<ImportScope> scopes_;  // The first has the prefix of the link.
};

}  // namespace muir::server
