#pragma once

#include <optional>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/context/wakeups.h"
#include "server/metadata/links/link_messages.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Returns the change of a proxy's registration that its poll needs, if any.  Pure.
LinkResult<std::optional<LinkChange>> decide_proxy_registration(const LinkRecord& link, const ProxyPoll& poll);

// Serves the polls of proxies.  Every broker does, so that proxies learn of a cancellation also without the driver.
// Owner: LinkDrivers, on the first shard.
class ProxyPolls {
 public:
  // `wakeups` is notified of new metadata.
  ProxyPolls(LinkContext& context, Wakeups& wakeups) : context_(context), wakeups_(wakeups) {}

  Task<LinkReply> serve(LinkCall call);
  Task<void> close() { return reports_.close(); }

 private:
  Task<void> tell_driver(NodeId driver, LinkCall call);

  LinkContext& context_;
  Wakeups& wakeups_;
  TaskGroup reports_;
};

}  // namespace muir::server
