#pragma once

#include <chrono>
#include <list>
#include <utility>

#include "server/runtime/shard.h"
#include "wire/base/owned_fd.h"

namespace muir::server {

// Connections that are not served, and closed only after a delay: their clients would otherwise reconnect immediately.
// Owner: the NetServer, on the shard that accepts.
class HeldSockets {
 public:
  // Kafka has no limit here; beyond it, connections are closed immediately.
  static constexpr std::size_t kHeldMax = 1000;

  void hold(OwnedFd socket, std::chrono::milliseconds time) {
    if (held_.size() >= kHeldMax) return;
    Shard& shard = *Shard::current();
    shard.timers().arm(held_.emplace_back(std::move(socket), held_), shard.clock().now() + time);
  }

  void clear() { held_.clear(); }

 private:
  class Held final : public Timer {
   public:
    Held(OwnedFd socket, std::list<Held>& all) : socket_(std::move(socket)), all_(all) {}

   private:
    void fired() override {
      all_.remove_if([this](const Held& held) { return &held == this; });
    }

    const OwnedFd socket_;
    std::list<Held>& all_;
  };

  std::list<Held> held_;
};

}  // namespace muir::server
