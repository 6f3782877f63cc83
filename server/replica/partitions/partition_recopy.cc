// A replica whose damage could not be repaired leaves the ISR, and copies that part of its log again (ADR 069).

#include <algorithm>
#include <utility>

#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// After this time the replica that had the records intact may have lost them.  The next failed repair begins anew.
constexpr std::chrono::seconds kLeaveTimeout{30};

}  // namespace

// A replica that leaves a smaller ISR remains eligible as a leader (KIP-966), so it must keep all its records.
bool Partition::are_others_enough() const {
  const auto& registration = state_.registration();
  const auto others = std::ssize(registration.isr) - std::ranges::count(registration.isr, host_.replication.self);
  return others >= std::min<std::int64_t>(min_insync_replicas_, std::ssize(registration.replicas));
}

// A follower outside the ISR asks too: the new partition epoch voids a proposal to add it.
void Partition::copy_again_from(Offset offset) {
  if (stopped_ || !host_.leave_isr) return;
  if (are_others_enough()) {
    recopy_ = PlannedRecopy{offset, state_.partition_epoch(), host_.shard.clock().now() + kLeaveTimeout};
    host_.leave_isr(id_);
  } else if (state_.is_leader()) {
    hand_over_to_others();
  }
}

Partition::Recopy Partition::check_recopy() {
  if (!recopy_) return Recopy::none;
  if (!are_others_enough() || recopy_->deadline <= host_.shard.clock().now()) {
    recopy_.reset();
    return Recopy::none;
  }
  const bool has_left = recopy_->partition_epoch < state_.partition_epoch() &&
                        std::ranges::count(state_.registration().isr, host_.replication.self) == 0;
  return has_left ? Recopy::may_truncate : Recopy::leaving_isr;
}

Task<Result<void>> Partition::truncate_for_recopy() {
  if (check_recopy() != Recopy::may_truncate) co_return ReplicaErrc::not_leader_or_follower;
  const Offset from = std::exchange(recopy_, std::nullopt)->from;
  log_warn("Truncating a damaged replica to copy its records again", field("partition", id_.to_string()),
           field("from", log_->log_end_offset().value), field("to", from.value));
  co_return co_await truncate_to(from, state_.leader_epoch());
}

}  // namespace muir::server
