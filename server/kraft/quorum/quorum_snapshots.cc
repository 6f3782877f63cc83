#include "server/kraft/quorum/quorum_snapshots.h"

#include <utility>

#include "server/errors/quorum_errc.h"

namespace muir::server {

Task<Result<void>> QuorumSnapshots::write(storage::OffsetAndEpoch id, std::int64_t last_contained_timestamp_ms,
                                          std::vector<OwnedBytes> records) {
  const auto valid = co_await check_snapshot_id(id);
  if (!valid) co_return valid.error();
  const auto covered_bytes =
      std::exchange(core_.bytes_since_snapshot, 0);  // One at a time, however long this one takes.
  const auto previous_at = std::exchange(last_snapshot_at_, core_.clock.now());

  Snapshot snapshot{last_contained_timestamp_ms, std::nullopt, std::nullopt, std::move(records)};
  snapshot.kraft_version = core_.state.voters().kraft_version_before(id.offset);
  if (*snapshot.kraft_version > 0) snapshot.voters = core_.state.voters().voters_before(id.offset);
  const auto written = co_await core_.log->write_snapshot(id, std::move(snapshot));
  if (!written) {  // It stays due.
    core_.bytes_since_snapshot += covered_bytes;
    last_snapshot_at_ = previous_at;
    co_return written.error();
  }
  core_.state.snapshot_written(id);

  const auto trimmed = co_await core_.log->trim();
  if (!trimmed) co_return trimmed.error();
  if (*trimmed) core_.state.trimmed_to(**trimmed);
  co_return ok();
}

// A follower that loads it continues at its end: records must begin there, and it must be this log's past.
Task<Result<void>> QuorumSnapshots::check_snapshot_id(storage::OffsetAndEpoch id) {
  using Kind = storage::LogSummary::Position::Kind;
  const bool in_range = core_.log->start_offset() <= id.offset && id.offset <= core_.high_watermark;
  if (!in_range || core_.log->has_snapshot(id)) co_return QuorumErrc::invalid_snapshot;
  if (core_.state.log().validate(id.offset, id.epoch).kind != Kind::valid) co_return QuorumErrc::invalid_snapshot;
  const auto aligned = co_await core_.log->is_batch_aligned(id.offset);
  if (!aligned) co_return aligned.error();
  if (!*aligned) co_return QuorumErrc::invalid_snapshot;
  co_return ok();
}

bool QuorumSnapshots::is_due() const {
  const auto& limits = core_.params.log;
  if (core_.bytes_since_snapshot == 0) return false;
  if (core_.bytes_since_snapshot >= static_cast<std::uint64_t>(limits.max_record_bytes_between_snapshots)) return true;
  return limits.max_snapshot_interval.count() != 0 &&
         core_.clock.now() - last_snapshot_at_ >= limits.max_snapshot_interval;
}

}  // namespace muir::server
