#include "server/kraft/quorum/snapshot_writer.h"

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server {
namespace {

// The pause after a failed attempt, for example on a full disk.
constexpr std::chrono::seconds kRetryPause{10};
constexpr std::chrono::seconds kCommitPause{1};

}  // namespace

Task<void> SnapshotWriter::write(const MetadataImage& image, storage::OffsetAndEpoch end, std::int64_t timestamp_ms) {
  // The records that have made it due are not committed yet, as after a start.
  if (const auto latest = quorum_.log().latest_snapshot(); latest && end.offset <= latest->offset) {
    next_attempt_ = clock_.now() + kCommitPause;
    co_return;
  }
  const Troubles::Attempt attempt(Job::metadata_snapshot, "");
  const auto written = co_await quorum_.snapshots().write(end, timestamp_ms, image.to_records());
  troubles().set(Job::metadata_snapshot, "", written ? "" : written.error().message());
  if (written) {
    log_info("Wrote a snapshot of the metadata", field("end_offset", end.offset.value),
             field("epoch", end.epoch.value));
  } else {
    log_error("Failed to write a snapshot of the metadata", field("error", written.error().message()));
    next_attempt_ = clock_.now() + kRetryPause;
  }
}

}  // namespace muir::server
