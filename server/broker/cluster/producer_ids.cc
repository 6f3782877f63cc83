#include "server/broker/cluster/producer_ids.h"

#include <algorithm>
#include <utility>

#include "server/kraft/channel/controller_channel.h"

namespace muir::server {

Task<Result<ProducerId>> ProducerIds::next() {
  for (;;) {
    if (const auto id = try_next()) co_return *id;
    const auto refilled = co_await refill();
    if (!refilled) co_return refilled.error();
  }
}

// Blocks only ascend, and next_ is set before end_.  So an id is never compared with the end of a later block and then
// taken, unless that block begins with it.
std::optional<ProducerId> ProducerIds::try_next() {
  for (std::int64_t id = next_.load(); id < end_.load();)
    if (next_.compare_exchange_weak(id, id + 1)) return ProducerId{id};
  return std::nullopt;
}

void ProducerIds::skip_to(std::int64_t floor) {
  floor_ = std::max(floor_, floor);
  for (std::int64_t id = next_.load(); id < floor;)
    if (next_.compare_exchange_weak(id, floor)) break;
}

// Requests one block at a time.  Callers that come meanwhile wait for the same response.
Task<Result<void>> ProducerIds::refill() {
  if (is_refilling_) {
    Completion<Result<void>> result;
    waiting_.push_back(&result);
    co_return co_await result;
  }
  is_refilling_ = true;
  const auto block = co_await allocate_block();
  if (block) {
    next_ = std::max(block->first, floor_);
    end_ = block->second;
  }
  const Result<void> result = block ? Result<void>() : Result<void>(block.error());
  is_refilling_ = false;
  for (Completion<Result<void>>* waiting : std::exchange(waiting_, {})) waiting->complete(result);
  co_return result;
}

Task<Result<std::pair<std::int64_t, std::int64_t>>> ProducerIds::allocate_block() {
  wire::AllocateProducerIdsRequest request;
  request.broker_id = node_id_.value;
  request.broker_epoch = broker_epoch_();
  wire::AllocateProducerIdsResponse response;
  const auto reply = co_await controller_.send({request, response});
  const bool was_refused = !reply || response.error_code != wire::ErrorCode::NONE;
  if (was_refused) co_return HandlerErrc::no_producer_ids;
  co_return std::pair(response.producer_id_start, response.producer_id_start + response.producer_id_len);
}

}  // namespace muir::server
