#pragma once

#include "server/proxy/proxy_services.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/transport/node_error.h"

namespace muir::server {

// Counts for the connections from a listener to one broker.  Does nothing without an admin listener.
// Used on the shard that has created it.
class UpstreamMeter {
 public:
  UpstreamMeter(const Route& route, const NodeAddress& broker) {
    if (ShardMetrics* const shard = shard_metrics())
      metrics_ = &shard->upstream(route.settings.listener.listener_name, broker.to_string());
  }

  void count(UpstreamEvent event, std::uint64_t amount = 1) const {
    if (metrics_ != nullptr) metrics_->events[event] += amount;
  }

  // Ignores the connections that the proxy ends itself.
  void count_failure(const Error& why) const {
    if (why == NodeErrc::unreachable) count(UpstreamEvent::unreachable);
    if (why == NodeErrc::login_failed) count(UpstreamEvent::failed_logins);
    if (why == NodeErrc::connection_lost) count(UpstreamEvent::lost);
    if (why == NodeErrc::timed_out) count(UpstreamEvent::timeouts);
    if (why == NodeErrc::malformed_response) count(UpstreamEvent::malformed_responses);
  }

  // Ignores the requests that wait for records or for other clients, because their time says nothing about the broker.
  void time_response(wire::ApiKey api, Instant sent_at) const {
    using enum wire::ApiKey;
    if (metrics_ == nullptr || api == FETCH || api == SHARE_FETCH || api == JOIN_GROUP || api == SYNC_GROUP) return;
    metrics_->response_times.add(microseconds_of(Shard::current()->clock().now() - sent_at));
  }

 private:
  UpstreamMetrics* metrics_ = nullptr;
};

}  // namespace muir::server
