#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/context/wakeups.h"
#include "server/broker/links/driver/proxy_roster.h"
#include "server/broker/links/mirror/metadata_mirror.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/broker/links/state/state_follower.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {

// The state that a driver shares with its switch and its promotion.  Owner: the LinkDriver, on the first shard.
struct DrivenLink {
  DrivenLink(LinkContext& broker, std::string link);

  LinkRecord record() const { return find_link(*context.image(), name); }
  Instant now() const { return context.shard().clock().now(); }

  // Returns whether this broker still drives the link, in the phase of `link`.
  bool is_in(const LinkRecord& link) const;

  // Waits for `time`, or until the phase ends.  Returns is_in().
  Task<bool> pause(const LinkRecord& link, Instant::duration time);

  // Shows and logs the step of a switch.  Returns is_in().
  Task<bool> begin_step(const LinkRecord& link, std::string_view next);

  // Sets `source` and `mirror` unless they are usable.
  Task<LinkResult<>> connect(const LinkRecord& link);
  // Fails the calls to the source that are in progress.
  void disconnect();

  // The restrictions that the link has copied are a document in the link's topic.
  Task<LinkResult<>> store_restrictions(Restrictions added);
  // Returns those of the hour before this time that are still in force.  The newest is first.
  std::vector<KeptRestriction> recent_restrictions(const LinkRecord& link, std::int64_t time_ms) const;

  LinkContext& context;
  const std::string name;
  Wakeups wakeups;  // Notified of new metadata and of the reports of proxies.
  StateFollower state;
  ProxyRoster proxies;
  std::shared_ptr<SourceCluster> source;
  std::optional<MetadataMirror> mirror;
  bool is_connected = false;
  std::int64_t mirrored_at_ms = -1;  // When the last successful pass of this driver over the source began.
  storage::AppendQueue storing;      // Orders store_restrictions().
  std::string step;
  std::string obstacle;  // A sentence on what the switch waits for.
};

}  // namespace muir::server
