#include "server/replica/repair/damage_repairs.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "server/replica/partitions/special_timestamp.h"
#include "server/replica/repair/gap_repair.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "storage/log/segment_repair.h"

namespace muir::server {

namespace {

constexpr std::chrono::seconds kRestorePause{1};
constexpr std::chrono::seconds kPauseForAbsentSource{3};
constexpr int kAttemptsBeforeRecopy = 30;

// Raises the high watermark of a follower over the batches that its leader has committed too.  Two logs that have the
// same leader epoch at an offset agree up to there (KIP-101).
Task<void> confirm_committed_batches(OtherReplicas& others, Partition& partition) {
  const auto log = partition.shared_log();
  const auto start = co_await others.offset_at(partition, partition.state().leader(), kEarliestTimestamp);
  for (Offset next = std::max(log->high_watermark(), start.value_or(Offset{0})); next < log->log_end_offset();) {
    const auto fetched = co_await others.fetch(partition, partition.state().leader(), next);
    ByteView rest = fetched.batches;
    if (partition.is_stopped() || partition.state().is_leader() || !wire::BatchView::parse(rest)) co_return;
    for (auto batch = wire::BatchView::parse(rest); batch; batch = wire::BatchView::parse(rest)) {
      const Offset end = std::min(batch->end_offset(), log->log_end_offset());
      if (end <= next || fetched.high_watermark < end ||
          log->leader_epochs().epoch_for_offset(end + -1) != batch->leader_epoch())
        co_return;
      log->set_high_watermark(std::max(log->high_watermark(), end));
      next = end;
      rest = rest.subspan(batch->size_bytes());
    }
  }
}

}  // namespace

void DamageRepairs::begin_repair(Partition& partition) {
  if (repairing_.insert(&partition).second)
    tasks_.spawn("repair a log", repair_in_background(partition.shared_from_this()));
}

Task<void> DamageRepairs::repair_in_background(std::shared_ptr<Partition> partition) {
  co_await repair(partition);
  repairing_.erase(partition.get());
}

void DamageRepairs::begin_check_of_leader(Partition& partition, Offset from) {
  tasks_.spawn("check a leader", check_leader(partition.shared_from_this(), from));
}

Task<void> DamageRepairs::check_leader(std::shared_ptr<Partition> partition, Offset from) {
  const bool is_intact = co_await others_.has_intact_records(*partition, partition->state().leader(), from);
  if (is_intact) co_await confirm_committed_batches(others_, *partition);
  if (!is_intact) co_await pauses_.sleep(kRestorePause);
  partition->recopier().end_check(is_intact);
}

Task<bool> DamageRepairs::agree_on_compaction(const Partition& partition) {
  return others_.agree_on_compaction(partition);
}

bool DamageRepairs::begin_restoring(Partition& partition) {
  if (!restoring_.insert(&partition).second) return false;
  tasks_.spawn("restore a log", restore(partition.shared_from_this()));
  return true;
}

// Replicas are compacted at different times, so a mixture of two can have a value without its tombstone.  A compacted
// log is therefore copied as a whole if that is possible.
Task<void> DamageRepairs::restore(std::shared_ptr<Partition> partition) {
  for (int failures = 0; !is_closed_ && !partition->is_stopped() && !partition->log().gaps().all().empty();) {
    const bool is_compacted = partition->log().config().cleanup_compact;
    const bool is_stuck = failures % kAttemptsBeforeRecopy == kAttemptsBeforeRecopy - 1;
    bool must_wait = partition->recopier().is_planned() || (is_compacted && partition->state().leader() == kNoNode);
    if (const auto gap = partition->log().gaps().first(); gap && !must_wait && (is_compacted || is_stuck)) {
      const Offset from = is_compacted ? partition->log().log_start_offset() : gap->begin;
      must_wait = co_await try_recopy(*partition, from);
    }
    bool is_shorter = false;
    if (!must_wait) is_shorter = co_await shorten_gap(*partition);
    failures = is_shorter ? 0 : failures + 1;
    co_await pauses_.sleep(is_shorter ? std::chrono::seconds{0} : kRestorePause);
  }
  troubles().clear(Job::log_gap, partition->id().to_string());
  restoring_.erase(partition.get());
}

Task<bool> DamageRepairs::try_recopy(Partition& partition, Offset from) {
  const std::vector<NodeId> replicas = others_.of(partition);
  for (const NodeId replica : replicas) {
    if (!partition.recopier().are_others_enough() || !contains(partition.state().registration().isr, replica)) continue;
    const bool is_intact = co_await others_.has_intact_records(partition, replica, from);
    if (is_intact) partition.recopier().copy_again_from(from);
    if (is_intact) break;
  }
  co_return partition.recopier().is_planned();
}

Task<bool> DamageRepairs::shorten_gap(Partition& partition) {
  const auto turn = co_await turns_.turn();
  if (partition.log().gaps().all().empty() || is_closed_) co_return false;
  const storage::LogGap gap = partition.log().gaps().all().front();
  GapRepair repair(partition, others_);
  const auto is_shorter = co_await repair.run();
  if (is_shorter && *is_shorter) co_return true;
  const std::string error =
      is_shorter ? fmt::format("waiting for the brokers {}", ids_of(repair.awaited())) : is_shorter.error().message();
  troubles().report(Job::log_gap, partition.id().to_string(), error);
  if (gap_lines_.admits(Shard::current()->clock().now())) {
    log_error("Failed to restore the records that are missing in a log: trying again",
              field("partition", partition.id().to_string()), field("from", gap.begin.value),
              field("to", gap.end.value), field("error", error), field("left_out", gap_lines_.left_out()));
  }
  co_return false;
}

Task<bool> DamageRepairs::repair(std::shared_ptr<Partition> partition) {
  const std::string file = partition->log().reader().corruption().file;
  const Clock& clock = Shard::current()->clock();
  const std::uint64_t repaired_before = repaired_bytes_;
  const auto turn = co_await turns_.turn();
  if (repaired_bytes_ != repaired_before) co_return true;  // Another reader may have found the same damage.
  std::erase_if(paused_until_, [&clock](const auto& entry) { return entry.second <= clock.now(); });
  if (is_closed_ || paused_until_.contains(file)) co_return false;

  const auto& registration = partition->state().registration();
  const bool has_absent_source = registration.isr.size() < registration.replicas.size();
  const auto repaired = co_await repair_segment(*partition, file);
  const std::uint64_t bytes = repaired_bytes_ - repaired_before;
  if (bytes > 0) log_warn("Repaired damaged records from another replica", field("file", file), field("bytes", bytes));
  troubles().set(Job::damaged_records, file, repaired ? "" : repaired.error().message());
  if (!repaired) {
    log_error("Failed to repair damaged records from other replicas", field("file", file),
              field("error", partition->failures().failed(repaired.error()).message()));
  }
  if (!repaired || bytes == 0)
    paused_until_[file] = clock.now() + (has_absent_source ? kPauseForAbsentSource : kRetryPause);
  co_return bytes > 0;
}

Task<Result<void>> DamageRepairs::repair_segment(Partition& partition, const std::string& file) {
  std::vector<storage::SegmentRepair::Source> sources;
  for (const NodeId replica : others_.of(partition)) {
    if (!others_.is_running(replica)) continue;
    sources.emplace_back(
        [this, &partition, replica](Offset offset) { return fetch_batches(partition, replica, offset); });
  }
  const auto log = partition.shared_log();
  storage::SegmentRepair repair = log->begin_repair(file, std::move(sources));
  Result<void> outcome = ok();
  while (outcome && !repair.is_finished() && !is_closed_ && !partition.is_stopped()) {
    outcome = co_await repair.step();
    co_await YieldToLoop();
  }
  repaired_bytes_ += repair.repaired_bytes();
  if (outcome || outcome.error() != storage::Errc::corrupt_batch) co_return outcome;
  const bool may_cut = co_await is_intact_or_deleted_elsewhere(partition, repair.damaged_offset());
  if (!may_cut) {
    partition.failures().hand_over_to_eligible_leader(repair.damaged_offset());
    co_return outcome;
  }
  log_warn("Removing damaged records to fetch them again", field("file", file));
  outcome = co_await log->gaps().cut_out_damage(repair.base_offset());
  partition.recopier().restore_gaps();
  co_return outcome;
}

Task<OwnedBytes> DamageRepairs::fetch_batches(const Partition& partition, NodeId replica, Offset offset) {
  auto fetched = co_await others_.fetch(partition, replica, offset);
  co_return std::move(fetched.batches);
}

// If all replicas have the damage, it stays for a person to examine.  Deleted records return to a replica that
// has lost its log start, and the repair of the gap then raises it again.
Task<bool> DamageRepairs::is_intact_or_deleted_elsewhere(const Partition& partition, Offset offset) {
  const std::vector<NodeId> replicas = others_.of(partition);
  for (const NodeId replica : replicas) {
    if (!others_.is_running(replica)) continue;
    const auto fetched = co_await others_.fetch(partition, replica, offset);
    if (fetched.error == wire::ErrorCode::OFFSET_OUT_OF_RANGE) {
      const auto start = co_await others_.offset_at(partition, replica, kEarliestTimestamp);
      if (offset < start) co_return true;
    }
    if (std::max(offset, partition.log().log_start_offset()) < fetched.start) continue;  // It has a gap there.
    const auto batch = wire::BatchView::parse(fetched.batches);
    if (batch ? batch->crc_is_valid() : batch.error() == wire::RecordErrc::old_format) co_return true;
  }
  co_return false;
}

Task<void> DamageRepairs::close() {
  is_closed_ = true;
  pauses_.stop();
  others_.close();
  co_await tasks_.close();
  const auto turn = co_await turns_.turn();
}

}  // namespace muir::server
