#include "server/replica/partitions/partition_recopier.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "server/errors/replica_errc.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// After this time the replica that had the records intact may have lost them.  The next failed repair begins anew.
constexpr std::chrono::seconds kLeaveTimeout{30};

// A truncation to this offset reads nothing of the segment.
Offset start_of_segment(storage::Log& log, Offset offset) {
  Offset start = offset;
  for (const auto& segment : log.compactor().cleanable().segments)
    if (segment.base_offset <= offset) start = segment.base_offset;
  return start;
}

}  // namespace

// A replica that leaves a smaller ISR remains eligible as a leader (KIP-966), so it must keep all its records.
bool PartitionRecopier::are_others_enough() const {
  const auto& registration = core_.state.registration();
  const auto others = std::ssize(registration.isr) - std::ranges::count(registration.isr, core_.host.replication.self);
  return others >= std::min<std::int64_t>(core_.min_insync_replicas, std::ssize(registration.replicas));
}

// A follower outside the ISR asks too: the new partition epoch voids a proposal to add it.
void PartitionRecopier::copy_again_from(Offset offset) {
  if (core_.stopped || !core_.host.leave_isr) return;
  if (are_others_enough()) {
    recopy_ = PlannedRecopy{start_of_segment(*core_.log, offset), core_.state.partition_epoch(),
                            core_.host.shard.clock().now() + kLeaveTimeout};
    core_.moved();  // The fetcher looks only at partitions that have moved.
    core_.host.leave_isr(core_.id);
  } else if (core_.state.is_leader()) {
    failures_.hand_over_to_others();
  }
}

bool PartitionRecopier::is_planned() const { return recopy_ && core_.host.shard.clock().now() < recopy_->deadline; }

void PartitionRecopier::restore_gaps() {
  core_.log->gaps().enable(core_.state.registration().replicas.size() > 1);
  if (core_.log->gaps().all().empty() || repairs() == nullptr) return;
  const bool was_held = std::exchange(is_held_, true);
  if (!repairs()->begin_restoring(core_.partition)) is_held_ = was_held;
}

Task<void> PartitionRecopier::rebuild_transaction_index() {
  const auto log = core_.log;
  const auto segment = log->gaps().damaged_transaction_index();
  if (!segment) co_return;
  log_warn("Rebuilding a damaged transaction index", field("dir", log->directory()), field("segment", segment->value));
  const auto rebuilt = co_await log->gaps().cut_out_damage(*segment);
  if (!rebuilt)
    log_error("Failed to rebuild a transaction index", field("dir", log->directory()),
              field("error", failures_.failed(*log, rebuilt.error()).message()));
  restore_gaps();
}

bool PartitionRecopier::may_discard_from(Offset offset) {
  if (!core_.host.repairs) return true;
  if (repairs() == nullptr || (check_ && !check_->is_intact)) return false;
  const auto last = std::exchange(check_, std::nullopt);
  if (last && *last->is_intact && last->from <= offset && last->leader_epoch == core_.state.leader_epoch()) return true;
  check_ = LeaderCheck{offset, core_.state.leader_epoch()};
  repairs()->begin_check_of_leader(core_.partition, offset);
  return false;
}

void PartitionRecopier::end_check(bool is_intact) { check_->is_intact = is_intact; }

Recopy PartitionRecopier::check_recopy() {
  if (check_ && !check_->is_intact) return Recopy::leaving_isr;
  if (!recopy_) return is_held_ && core_.log->gaps().first() ? Recopy::leaving_isr : Recopy::none;
  if (!are_others_enough() || recopy_->deadline <= core_.host.shard.clock().now()) {
    recopy_.reset();
    return Recopy::none;
  }
  const bool has_left = recopy_->partition_epoch < core_.state.partition_epoch() &&
                        std::ranges::count(core_.state.registration().isr, core_.host.replication.self) == 0;
  return has_left ? Recopy::may_truncate : Recopy::leaving_isr;
}

Task<Result<void>> PartitionRecopier::truncate_for_recopy() {
  if (check_recopy() != Recopy::may_truncate) co_return ReplicaErrc::not_leader_or_follower;
  const Offset from = std::exchange(recopy_, std::nullopt)->from;
  log_warn("Truncating a damaged replica to copy its records again", field("partition", core_.id.to_string()),
           field("from", core_.log->log_end_offset().value), field("to", from.value));
  co_return co_await follower_.truncate_to(from, core_.state.leader_epoch());
}

}  // namespace muir::server
