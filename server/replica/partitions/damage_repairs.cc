#include "server/replica/partitions/damage_repairs.h"

#include <fmt/ranges.h>

#include "server/replica/partitions/gap_repair.h"
#include "server/runtime/log.h"
#include "storage/log/segment_repair.h"

namespace muir::server {

Task<bool> DamageRepairs::repair(std::shared_ptr<Partition> partition) {
  co_return co_await repair_file(*partition, partition->log().reader().corruption().file);
}

Task<void> DamageRepairs::restore(std::shared_ptr<Partition> partition) {
  constexpr std::chrono::seconds kRestorePause{1};
  const storage::LogRecovery& recovery = partition->log().recovery();
  std::vector<std::string> damaged = recovery.shortened_files;
  if (!recovery.damaged_file.empty()) damaged.push_back(recovery.damaged_file);
  const auto& registration = partition->state().registration();
  bool has_damage = !damaged.empty() && registration.replicas.size() > 1;
  while (!partition->is_stopped() && (has_damage || partition->log().gaps().first())) {
    const bool is_shorter = co_await shorten_gap(*partition);
    // Replicas send only records that they know to be committed.  After a failure here the next reader tries again.
    const bool has_sources = has_damage && registration.isr.size() > 1;
    const bool is_running = co_await pauses_.sleep(is_shorter ? std::chrono::seconds{0} : kRestorePause);
    if (!is_running) co_return;
    if (!has_sources) continue;
    has_damage = false;
    for (const std::string& file : damaged) co_await repair_file(*partition, file);
  }
}

Task<bool> DamageRepairs::shorten_gap(Partition& partition) {
  const auto turn = co_await turns_.turn();
  const auto gap = partition.log().gaps().first();
  if (!gap || is_closed_) co_return false;
  GapRepair repair(partition, others_);
  const auto is_shorter = co_await repair.run();
  if (is_shorter && *is_shorter) co_return true;
  if (std::uint64_t left_out = 0; gap_lines_.admits(Shard::current()->clock().now(), &left_out)) {
    const std::string error =
        is_shorter ? fmt::format("waiting for the brokers {}", ids_of(repair.awaited())) : is_shorter.error().message();
    log_error("Failed to restore the records that are missing in a log: trying again",
              field("partition", partition.id().to_string()), field("from", gap->begin.value),
              field("to", gap->end.value), field("error", error), field("left_out", left_out));
  }
  co_return false;
}

Task<bool> DamageRepairs::repair_file(Partition& partition, std::string file) {
  const Clock& clock = Shard::current()->clock();
  const std::uint64_t repaired_before = repaired_bytes_;
  const auto turn = co_await turns_.turn();
  if (repaired_bytes_ != repaired_before) co_return true;  // Another reader may have found the same damage.
  std::erase_if(paused_until_, [&clock](const auto& entry) { return entry.second <= clock.now(); });
  if (is_closed_ || paused_until_.contains(file)) co_return false;

  const auto repaired = co_await repair_segment(partition, file);
  const std::uint64_t bytes = repaired_bytes_ - repaired_before;
  if (bytes > 0) log_warn("Repaired damaged records from another replica", field("file", file), field("bytes", bytes));
  if (!repaired) {
    log_error("Failed to repair damaged records from other replicas", field("file", file),
              field("error", partition.failures().failed(repaired.error()).message()));
  }
  if (!repaired || bytes == 0) paused_until_[file] = clock.now() + kRetryPause;
  co_return bytes > 0;
}

Task<Result<void>> DamageRepairs::repair_segment(Partition& partition, const std::string& file) {
  std::vector<storage::SegmentRepair::Source> sources;
  for (const NodeId replica : others_.of(partition)) {
    if (!others_.is_running(replica)) continue;
    sources.emplace_back(
        [this, &partition, replica](Offset offset) { return others_.fetch(partition, replica, offset); });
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
  const bool is_intact = co_await is_intact_elsewhere(partition, repair.damaged_offset());
  if (is_intact) partition.recopier().copy_again_from(repair.base_offset());
  partition.failures().hand_over_to_eligible_leader(repair.damaged_offset());
  co_return outcome;
}

// If all replicas have the damage, it would cost the intact records behind it to copy the log again.
Task<bool> DamageRepairs::is_intact_elsewhere(const Partition& partition, Offset offset) {
  const std::vector<NodeId> replicas = others_.of(partition);
  for (const NodeId replica : replicas) {
    if (!contains(partition.state().registration().isr, replica)) continue;
    const OwnedBytes records = co_await others_.fetch(partition, replica, offset);
    const auto batch = wire::BatchView::parse(records);
    if (batch ? batch->crc_is_valid() : batch.error() == wire::RecordErrc::old_format) co_return true;
  }
  co_return false;
}

Task<void> DamageRepairs::close() {
  is_closed_ = true;
  pauses_.stop();
  others_.close();
  const auto turn = co_await turns_.turn();
}

}  // namespace muir::server
