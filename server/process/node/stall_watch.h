#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "server/process/node/stall_heartbeats.h"
#include "server/replica/directories/disk_calls.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/directories/stall_policy.h"

namespace muir::server {

// Notices that a disk of this broker hangs, and has the broker fenced until it works again, so that other replicas lead
// and acks=all does not wait for this one (ADR 070).  A stall is
//  - a data shard, or the controller's, that does not respond: writes to the page cache block their shard;
//  - a StorageWait, together with a call to a disk on another thread that has lasted as long.
// During a stall the publisher of metadata may be blocked, so the shards that run get their images from here.
// Owner: the BrokerServer.  Runs on the listener shard.  Its functions may be called on any shard.
class StallWatch {
 public:
  // All arguments outlive this object.  `set_fenced` tells the usual heartbeats to ask for fencing, or no longer.
  StallWatch(SharedServer& shared, ControllerChannel& controller, const DiskCalls& disk_calls,
             std::function<void(bool)> set_fenced);

  Task<void> start(std::int64_t broker_epoch);

  // Returns when every shard has responded to its last check.
  Task<void> stop();

 private:
  struct Watched {
    Shard* shard = nullptr;
    std::optional<Instant> asked_at;   // Set until the shard responds.
    Instant::duration storage_wait{};  // The age of its oldest StorageWait, when it responded.
  };
  struct Response {
    Instant::duration storage_wait{};
    MetadataImagePtr newest;  // Only from the controller's shard.
  };

  Task<void> begin(std::int64_t broker_epoch);
  Task<void> end();
  Task<void> check();
  Instant::duration stall_at(Instant now) const;
  StallPolicy::Situation situation_with(Instant::duration stall) const;
  const BrokerRegistration* registration() const;
  void act(const StallPolicy::Situation& situation, Instant now);
  Task<void> ask(Watched& watched, MetadataImagePtr image);
  Task<Response> respond(MetadataImagePtr image);

  SharedServer& shared_;
  const DiskCalls& disk_calls_;
  const std::function<void(bool)> set_fenced_;
  const std::chrono::milliseconds session_;
  StallPolicy policy_;
  StallHeartbeats heartbeats_;
  Periodic periodic_;
  TaskGroup tasks_;
  std::vector<Watched> watched_;  // The data shards, then the controller's.
  std::int64_t broker_epoch_ = -1;
  MetadataImagePtr image_;  // The newest that this node has read.  Not null after start().
  Instant checked_at_{};
  Instant running_since_{};  // The end of the last pause of the whole process.
  bool has_warned_ = false;
};

}  // namespace muir::server
