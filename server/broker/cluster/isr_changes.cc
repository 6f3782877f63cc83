#include "server/broker/cluster/isr_changes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/replica/partitions/isr_messages.h"
#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kRetry{50};

}  // namespace

void IsrChanges::propose(std::shared_ptr<Partition> partition, const storage::IsrProposal& proposal) {
  waiting_.push_back({std::move(partition), proposal});
  if (!std::exchange(is_sending_, true)) shard_.tasks().spawn("change ISRs", send_all());
}

Task<void> IsrChanges::send_all() {
  while (!waiting_.empty()) {
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(std::min(waiting_.size(), kProposalsPerRequestMax));
    Changes changes(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
    waiting_.erase(waiting_.begin(), end);
    co_await send(std::move(changes));
  }
  is_sending_ = false;
}

Task<void> IsrChanges::send(Changes changes) {
  wire::AlterPartitionRequest request;
  request.broker_id = self_.value;
  request.broker_epoch = lifecycle_.epoch();
  IsrRequestBuilder builder(request);
  for (const Change& change : changes) builder.add(change.partition->id().key, change.proposal);
  wire::AlterPartitionResponse response;
  const auto reply = co_await controller_.send({request, response});
  const bool was_decided = reply && response.error_code == wire::ErrorCode::NONE;
  if (!was_decided) {
    log_info("Failed to change ISRs: trying again", field("partitions", changes.size()),
             field("error", reply ? std::string(wire::name(response.error_code)) : reply.error().message()));
    co_await sleep_until(shard_.clock().now() + kRetry);
  }
  const IsrDecisions decisions(was_decided ? &response : nullptr);
  TurnBudget budget;
  for (const Change& change : changes) {
    if (budget.is_spent(1)) co_await budget.next();
    if (!change.partition->is_stopped()) decisions.tell(*change.partition, change.proposal.id);
  }
}

}  // namespace muir::server
