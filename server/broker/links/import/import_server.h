#pragma once

#include <atomic>

#include "server/broker/links/context/link_context.h"

namespace muir::server {

// Serves the verbs that begin with `import.`, for the partitions that this broker leads.  A call changes a coordinator
// only while the link has the phase_version that the call names.  Owner: the broker's links, on the first shard.
class ImportServer {
 public:
  explicit ImportServer(LinkContext& context) : context_(context) {}

  // Returns when the records are committed.  After a failure some may be, and the call can be repeated.
  Task<LinkReply> serve(LinkCall call);

  // Fails later calls, and those that wait for a coordinator to load.
  void stop() { is_stopped_ = true; }

 private:
  LinkContext& context_;
  std::atomic<bool> is_stopped_{false};
};

}  // namespace muir::server
