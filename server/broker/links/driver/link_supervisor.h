#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/context/wakeups.h"
#include "server/metadata/links/link_messages.h"
#include "wire/base/task_group.h"

namespace muir::server {

class LinkDriver;

// Runs a driver for each link whose topic this broker leads, and creates and deletes these topics.  It also cancels a
// switch that holds writes for too long.  Every broker does that, because the driver's broker may hang.
// Owner: LinkDrivers, on the first shard.
class LinkSupervisor {
 public:
  // `wakeups` is notified of new metadata, and is stopped before stop().
  LinkSupervisor(LinkContext& context, Wakeups& wakeups) : context_(context), wakeups_(wakeups) {}

  void metadata_changed();
  void stop();
  Task<void> close() { return tasks_.close(); }

  // Returns null if the link is not driven here.
  std::shared_ptr<LinkDriver> driver(const std::string& link) const;
  std::vector<LinkStatus> statuses() const;

 private:
  using Term = std::pair<Uuid, Epoch>;  // The link's topic, and its leader epoch.
  struct Running {
    Term term;
    std::shared_ptr<LinkDriver> driver;
  };

  void supervise(const MetadataImage& image, const LinkRecord& link);
  bool has_topic_work(const LinkRecord& link) const;
  Task<void> do_topic_work(std::string link);
  Task<void> limit_hold(LinkRecord link);
  Task<void> sleep(Instant::duration time);

  LinkContext& context_;
  Wakeups& wakeups_;
  std::map<std::string, Running> running_;
  std::set<std::string> with_topic_work_;
  std::set<std::pair<std::string, std::int64_t>> limited_holds_;  // Links and phase versions.
  TaskGroup tasks_;
};

}  // namespace muir::server
