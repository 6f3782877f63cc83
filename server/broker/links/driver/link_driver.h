#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "server/broker/links/driver/driven_link.h"
#include "server/broker/links/driver/lag_meter.h"
#include "server/broker/links/driver/promotion.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Does the work that the phase of one link needs, while this broker leads the link's topic.
// Owner: LinkDrivers, on the first shard.
class LinkDriver {
 public:
  LinkDriver(LinkContext& context, std::string link) : driven_(context, std::move(link)) {}

  // Returns after stop(), when nothing of this object runs any more.
  Task<void> run();
  void stop();

  void metadata_changed();
  void add_report(ProxyPoll report);

  LinkStatus status(bool lists_topics) const;
  LinkResult<PromotionReport> report();
  Task<LinkResult<LinkFindings>> findings();
  const std::string& obstacle() const { return driven_.obstacle; }

 private:
  Task<LinkResult<>> work(LinkRecord link);
  Task<LinkResult<>> copy(const LinkRecord& link);
  Task<LinkResult<>> note_gaps(const LinkRecord& link);
  Task<void> follow_access(const LinkRecord& link);
  Task<void> watch_source(const LinkRecord& link);
  Task<void> notify_once(const LinkRecord& link);
  Task<void> measure();
  Task<void> report_troubles();
  Task<void> note_first_read(const LinkRecord& link);
  Task<void> end_adoption(const LinkRecord& link, const ClusterSurvey& survey);
  Task<void> interrupt_state();
  void follow_state(const LinkRecord& link);

  DrivenLink driven_;
  Promotion promotion_{driven_};
  LagMeter meter_;
  std::set<PartitionKey> adopted_;  // After a reversal: all their replicas have been seen to match the source.
  TaskGroup interruptions_;
  LinkRecord seen_ = driven_.record();
  std::int64_t followed_in_ = -1;  // The phase_version in which the StateFollower was started.
  std::int64_t late_records_ = 0;
  std::int64_t notified_in_ = -1;  // The phase_version of which the source was told.
  std::int64_t warned_in_ = -1;
  bool has_tried_to_close_ = false;
  std::optional<std::string> skipped_problem_;  // Empty when the skipped partitions are finished.
  std::string problem_;
  bool is_loaded_ = false;
  bool has_mirrored_ = false;
};

// Returns the part of a status that needs no driver.
LinkStatus recorded_status(const LinkRecord& link);

}  // namespace muir::server
