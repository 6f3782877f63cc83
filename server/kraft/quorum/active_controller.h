#pragma once

#include <cstdint>
#include <mutex>
#include <string>

#include "wire/base/ids.h"

namespace muir::server {

// The leader of the metadata quorum and the address of its listener, as far as this node knows.
// Written on the controller's shard, read on every thread.
class ActiveController {
 public:
  struct Leader {
    NodeId id = kNoNode;  // kNoNode: unknown.
    Epoch epoch{0};
    std::string host;  // Empty: unknown.
    std::uint16_t port = 0;
  };

  Leader get() const {
    const std::lock_guard lock(mutex_);
    return leader_;
  }
  NodeId id() const { return get().id; }
  void set(Leader leader) {
    const std::lock_guard lock(mutex_);
    leader_ = std::move(leader);
  }

 private:
  mutable std::mutex mutex_;
  Leader leader_;
};

}  // namespace muir::server
