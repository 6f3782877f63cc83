#include "server/broker/tiering/metadata_barrier.h"

#include "wire/schema/allocate_producer_ids_request.h"
#include "wire/schema/allocate_producer_ids_response.h"

namespace muir::server {

Task<bool> MetadataBarrier::pass() {
  const std::uint64_t attempts_before = attempts_;
  const auto turn = co_await turns_.turn();
  if (context_.is_stopping) co_return false;
  if (attempts_ == attempts_before) {
    ++attempts_;
    has_last_passed_ = co_await commit_and_read_back();
  }
  co_return has_last_passed_;
}

// A deposed controller can still respond to a read, but cannot commit.  A block of producer ids is the one harmless
// record that a broker can make every controller write.
Task<bool> MetadataBarrier::commit_and_read_back() {
  constexpr std::chrono::milliseconds kCheckInterval{20};
  constexpr std::chrono::seconds kPatience{10};
  wire::AllocateProducerIdsRequest request;
  request.broker_id = context_.settings.self.value;
  request.broker_epoch = context_.broker.broker_epoch();
  wire::AllocateProducerIdsResponse response;
  const auto reply = co_await context_.broker.controller.send({request, response});
  if (!reply || response.error_code != wire::ErrorCode::NONE) co_return false;
  const Instant deadline = context_.now() + kPatience;
  while (context_.image().next_producer_id <= response.producer_id_start) {
    const bool is_running = co_await context_.pauses.sleep(kCheckInterval);
    if (!is_running || context_.now() > deadline) co_return false;
  }
  co_return true;
}

}  // namespace muir::server
