#pragma once

#include <optional>
#include <string>

#include "server/config/broker_config.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/replica/directories/periodic.h"
#include "server/runtime/confirmed_clock.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Has other brokers confirm the clock of this one, after its start and after a jump.  Otherwise it sends nothing.
// Owner: the BrokerServer; used on the shard of the dialer.
class ClockWatch {
 public:
  // Suspends the expiry of `clock` until run() has decided.  The references outlive this object.
  ClockWatch(Shard& shard, const BrokerConfig& config, const MetadataPublisher& metadata, ConfirmedClock& clock,
             NodeDialer dialer)
      : config_(config), metadata_(metadata), clock_(clock), clients_(std::move(dialer)), pauses_(shard) {
    clock.suspend_expiry();
  }

  // Returns after stop().  One task.
  Task<void> run();
  void stop() {
    clients_.close();
    pauses_.stop();
  }

 private:
  struct Survey {
    std::optional<std::int64_t> latest_ms;
    bool has_silent_brokers = false;
  };

  Task<Survey> read_other_clocks();
  std::int64_t doubted_ms() const;

  const BrokerConfig& config_;
  const MetadataPublisher& metadata_;
  ConfirmedClock& clock_;
  NodeClients clients_;
  Periodic pauses_;
};

}  // namespace muir::server
