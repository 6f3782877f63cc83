#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/broker/links/driver/cluster_survey.h"
#include "server/broker/links/driver/driven_link.h"
#include "server/broker/links/driver/switch_note.h"

namespace muir::server {

// The copies at the moment when copying ended.  It is stored in the link's topic, so that every driver decides the
// same.
struct LinkSeal {
  CopySurvey copies;
  std::map<std::string, Uuid> source_topics;
  PromotionReport report;
};
BOOST_DESCRIBE_STRUCT(LinkSeal, (), (copies, source_topics, report))

// Carries out a committed switch or failover.  Each step can be repeated, also by another broker.
// Owner: the link's driver.
class Promotion {
 public:
  explicit Promotion(DrivenLink& driven) : driven_(driven) {}

  // Runs the current step of a link in the phase `promoting`, and records the next one.
  Task<LinkResult<>> advance(LinkRecord link);

  // Returns null before the first step has ended.
  const LinkSeal* seal();

  // Returns how many records the source has got since the switch.
  Task<LinkResult<std::int64_t>> count_late_records();

 private:
  Task<LinkResult<>> run_step(const LinkRecord& link, const SwitchNote& note);
  Task<LinkResult<>> seal_copies(const LinkRecord& link, const SwitchNote& note);
  Task<LinkResult<>> raise_producer_ids(const LinkRecord& link, const SwitchNote& note);
  Task<void> await_brokers();

  DrivenLink& driven_;
  std::optional<LinkSeal> seal_;
};

// Puts all copies of a link into the list `field` of as many changes as they need, and makes these.
Task<LinkResult<>> change_all_copies(LinkContext& context, LinkRecord link, std::vector<Uuid> LinkChange::* field);

}  // namespace muir::server
