#include "server/broker/cluster/isr_changes.h"

#include <utility>

#include "server/replica/partitions/isr_messages.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kRetry{50};

}  // namespace

void IsrChanges::propose(std::shared_ptr<Partition> partition, const storage::IsrProposal& proposal) {
  waiting_.push_back({std::move(partition), proposal});
  if (!std::exchange(is_sending_, true)) shard_.tasks().spawn("change ISRs", send_all());
}

Task<void> IsrChanges::send_all() {
  while (!waiting_.empty()) co_await send(std::exchange(waiting_, {}));
  is_sending_ = false;
}

Task<void> IsrChanges::send(Changes changes) {
  wire::AlterPartitionRequest request;
  request.broker_id = self_.value;
  request.broker_epoch = lifecycle_.epoch();
  for (const Change& change : changes) add_proposal(change.partition->id().key, change.proposal, request);
  wire::AlterPartitionResponse response;
  const auto reply = co_await controller_.send({request, response});
  const bool was_decided = reply && response.error_code == wire::ErrorCode::NONE;
  if (!was_decided) {
    log_info("Failed to change ISRs: trying again", field("partitions", changes.size()),
             field("error", reply ? std::string(wire::name(response.error_code)) : reply.error().message()));
    co_await sleep_until(shard_.clock().now() + kRetry);
  }
  for (const Change& change : changes)
    if (!change.partition->is_stopped())
      take_decision(*change.partition, change.proposal.id, was_decided ? &response : nullptr);
}

}  // namespace muir::server
