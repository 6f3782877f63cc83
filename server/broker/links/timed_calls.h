#pragma once

#include <list>
#include <memory>
#include <string>

#include "server/metadata/calls/link_call.h"
#include "server/runtime/shard.h"

namespace muir::server {

// Limits the wait for calls that cannot be cancelled.  Such a call continues after its caller has got an error.
// Owner: Links.
class TimedCalls {
 public:
  // Runs `call` in `tasks`.  `peer` begins the message of a time-out.
  Task<LinkReply> run(TaskGroup& tasks, Task<LinkReply> call, Instant deadline, std::string peer);

  // Fails all waits, also later ones.
  void stop();
  bool is_stopped() const { return is_stopped_; }

  static LinkError stopped() { return {"The broker is stopping."}; }

 private:
  struct Wait;
  static Task<void> finish(Task<LinkReply> call, std::shared_ptr<Wait> wait);

  std::list<std::shared_ptr<Wait>> waits_;
  bool is_stopped_ = false;
};

}  // namespace muir::server
