#include "server/broker/cluster/producer_ids.h"

#include <utility>

#include "server/kraft/channel/controller_channel.h"

namespace muir::server {

Task<Result<ProducerId>> ProducerIds::next() {
  while (next_ == end_) {
    const auto refilled = co_await refill();
    if (!refilled) co_return refilled.error();
  }
  co_return ProducerId{next_++};
}

// Requests one block at a time.  Callers that come meanwhile wait for the same response.
Task<Result<void>> ProducerIds::refill() {
  if (is_refilling_) {
    Completion<Result<void>> result;
    waiting_.push_back(&result);
    co_return co_await result;
  }
  is_refilling_ = true;
  const auto result = co_await ask_controller();
  is_refilling_ = false;
  for (Completion<Result<void>>* waiting : std::exchange(waiting_, {})) waiting->complete(result);
  co_return result;
}

Task<Result<void>> ProducerIds::ask_controller() {
  wire::AllocateProducerIdsRequest request;
  request.broker_id = node_id_.value;
  request.broker_epoch = broker_epoch_();
  wire::AllocateProducerIdsResponse response;
  const auto reply = co_await controller_.send({request, response});
  const bool was_refused = !reply || response.error_code != wire::ErrorCode::NONE;
  if (was_refused) co_return HandlerErrc::no_producer_ids;
  next_ = response.producer_id_start;
  end_ = next_ + response.producer_id_len;
  co_return ok();
}

}  // namespace muir::server
