#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "server/errors/handler_errc.h"
#include "wire/base/ids.h"
#include "wire/base/task.h"

namespace muir::server {

class ControllerChannel;

// Assigns producer ids (KIP-98) from the blocks that the controller allocates to this broker (KIP-730).  There is one
// metadata record per thousand ids, so that no broker ever assigns an id twice, even if brokers are killed.
// Owner: the first shard.  Any shard may call try_next().
class ProducerIds {
 public:
  // `broker_epoch` returns the epoch of this process's registration.  `controller` outlives this object.
  ProducerIds(NodeId node_id, std::function<std::int64_t()> broker_epoch, ControllerChannel& controller)
      : node_id_(node_id), broker_epoch_(std::move(broker_epoch)), controller_(controller) {}

  // Returns a new id.  Waits for a new block when the last one is used up.  Fails with no_producer_ids.
  Task<Result<ProducerId>> next();

  // Returns a new id, or nothing if the block is used up.
  std::optional<ProducerId> try_next();

  // No shard gets an id below `floor` after this call, not even from a block that has been requested already.  The logs
  // that a link has copied contain such ids.
  void skip_to(std::int64_t floor);

  // Returns the start and end of a new block, and does not assign its ids.  Fails with no_producer_ids.
  Task<Result<std::pair<std::int64_t, std::int64_t>>> allocate_block();

 private:
  Task<Result<void>> refill();

  const NodeId node_id_;
  const std::function<std::int64_t()> broker_epoch_;
  ControllerChannel& controller_;
  std::atomic<std::int64_t> next_{0};
  std::atomic<std::int64_t> end_{0};  // Exclusive.
  std::int64_t floor_ = 0;
  bool is_refilling_ = false;
  std::vector<Completion<Result<void>>*> waiting_;
};

}  // namespace muir::server
