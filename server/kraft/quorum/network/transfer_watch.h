#pragma once

#include <chrono>

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/runtime/shard.h"
#include "server/transport/node_client.h"

namespace muir::server {

// While it exists, the time-outs of a request and of consensus begin again whenever more of the response has arrived.
// So a batch or a part of a snapshot gets through a link that needs longer for it than those time-outs.
// Owner: the coroutine that waits for the response, on the controller's shard.
class TransferWatch final : private Timer {
 public:
  // `quorum` and `client` outlive this object.
  TransferWatch(MetadataQuorum& quorum, NodeClient& client, NodeId from, std::chrono::milliseconds timeout)
      : quorum_(quorum), client_(client), from_(from), timeout_(timeout) {
    check_later();
  }

 private:
  static constexpr int kChecksPerTimeout = 8;

  void check_later() {
    Shard& shard = *Shard::current();
    shard.timers().arm(*this, shard.clock().now() + timeout_ / kChecksPerTimeout + std::chrono::milliseconds{1});
  }
  void fired() override {
    if (client_.extend_while_receiving(timeout_)) quorum_.replicas().part_arrived(from_);
    check_later();
  }

  MetadataQuorum& quorum_;
  NodeClient& client_;
  const NodeId from_;
  const std::chrono::milliseconds timeout_;
};

}  // namespace muir::server
