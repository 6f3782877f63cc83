#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/broker/links/driver/driven_link.h"
#include "server/broker/links/driver/switch_machine.h"
#include "server/broker/links/driver/switch_note.h"
#include "server/broker/links/import/state_import.h"
#include "server/broker/links/source/cluster_survey.h"

namespace muir::server {

// The copies at the moment when copying ended.  It is stored in the link's topic, so that every driver decides the
// same.
struct LinkSeal {
  CopySurvey copies;
  std::map<std::string, Uuid> source_topics;
  PromotionReport report;
  std::string drill;  // The note of the drill, if it is one.
};
BOOST_DESCRIBE_STRUCT(LinkSeal, (), (copies, source_topics, report, drill))

// Carries out the tasks that change the copies and the coordinators.  Each can be repeated, also by another broker.
// Owner: the link's driver.
class Promotion {
 public:
  explicit Promotion(DrivenLink& driven) : driven_(driven) {}

  Task<LinkResult<>> run(SwitchTask task, LinkRecord link);

  // Returns null before the copies are sealed.
  const LinkSeal* seal();

  // After a promotion that has skipped partitions: finds their ends, and ends their transactions.  Fails until all have
  // returned.
  Task<LinkResult<>> finish_skipped(LinkRecord link);

 private:
  StateImport import_of(const LinkRecord& link) const;
  Task<LinkResult<>> save(LinkSeal sealed);
  Task<LinkResult<>> seal_copies(const LinkRecord& link, const SwitchNote& note);
  Task<LinkResult<>> raise_producer_ids(const LinkRecord& link, const SwitchNote& note);
  Task<LinkResult<>> note_losses(const LinkRecord& link);
  Task<LinkResult<>> wipe(const LinkRecord& link);
  Task<LinkResult<>> truncate(const LinkRecord& link);
  Task<void> await_brokers();

  DrivenLink& driven_;
  std::optional<LinkSeal> seal_;
};

// Puts all copies of a link into the list `field` of as many changes as they need, and makes these.
Task<LinkResult<>> change_all_copies(LinkContext& context, LinkRecord link, std::vector<Uuid> LinkChange::* field);

// The same for any topics.
Task<LinkResult<>> change_topics(LinkContext& context, LinkRecord link, std::vector<Uuid> ids,
                                 std::vector<Uuid> LinkChange::* field);

}  // namespace muir::server
