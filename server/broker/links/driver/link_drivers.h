#pragma once

#include <list>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/context/wakeups.h"
#include "server/broker/links/driver/link_supervisor.h"
#include "server/broker/links/driver/proxy_polls.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

class LinkSetup;

// Serves the calls of operators and proxies.  Any broker can change the phase of a link; the link's driver then does
// the work, and is asked for the status.  Owner: Links, on the first shard.
class LinkDrivers {
 public:
  explicit LinkDrivers(LinkContext& context) : context_(context), wakeups_(context.shard()) {}

  void start();
  void stop();
  Task<void> close();
  void metadata_changed();

  // The caller has authorized the verb.
  Task<LinkReply> serve(LinkCall call);

  // Returns the links that this broker drives, without their topics.
  std::vector<LinkStatus> statuses() const { return supervisor_.statuses(); }

 private:
  LinkReply serve_as_driver(const LinkCall& call);
  Task<LinkReply> ask_driver(std::string link, std::string verb);
  Task<void> complete_status(LinkStatus& status, bool lists_topics);
  Task<LinkReply> list();
  Task<LinkReply> set_up(LinkCall call);
  Task<LinkReply> run_setup(LinkSetup& setup, const LinkCall& call);
  Task<LinkReply> command(LinkCall call);

  LinkContext& context_;
  Wakeups wakeups_;
  LinkSupervisor supervisor_{context_, wakeups_};
  ProxyPolls polls_{context_, wakeups_};
  std::list<LinkSetup*> setups_;  // The commands in progress.
  bool is_started_ = false;
};

}  // namespace muir::server
