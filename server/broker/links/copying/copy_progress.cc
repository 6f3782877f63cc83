#include "server/broker/links/copying/copy_progress.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kCopyRetryPauseMin{10}, kCopyRetryPauseMax{1'000}, kStoppedCopyPause{3'000};
constexpr int kFailuresCountedMax = 10;
constexpr std::chrono::seconds kFailureGrace{2};  // An election at the source is no problem.
constexpr std::chrono::seconds kPollGrace{1};     // A fetch waits at the source, and returns at once for a record.
constexpr std::int64_t kPartitionLagMax = std::int64_t{1} << 43;  // A sum over all partitions must not overflow.

}  // namespace

void CopyProgress::appended(const CopyPiece& piece, bool is_switching, Instant now) {
  constexpr std::size_t kRangesMax = 256;
  if (!is_switching || data_.size() >= kRangesMax) data_.clear();
  for (const WrittenRange& range : piece.data)
    if (is_switching) add_range(data_, range);
  if (confirmed_ && !piece.data.empty()) written_at_ = now;
  bytes_ += std::ssize(piece.bytes);
  records_ += static_cast<double>(piece.end - piece.begin);
  last_plain_offset_ = piece.last_plain_offset == kNoOffset ? last_plain_offset_ : piece.last_plain_offset;
  highest_producer_id_ = std::max(highest_producer_id_, piece.highest_producer_id);
}

// The high watermark of a new leader of the source may be behind what its predecessor has sent.
void CopyProgress::fetched(Offset source_end, Offset end, std::shared_ptr<const Instant> confirmed) {
  left_session();
  source_end_ = std::max(source_end, end);
  if (source_end <= end) confirmed_ = std::move(confirmed);
  failures_ = 0;
  error_ = {};
}

void CopyProgress::left_session() {
  last_complete_ = last_complete();
  confirmed_.reset();
}

bool CopyProgress::failed(LinkError error, Instant now) {
  left_session();
  if (failures_ == 0) first_failure_ = now;
  failures_ = std::min(failures_ + 1, kFailuresCountedMax);
  std::swap(error_, error);
  return error_.message != error.message;
}

std::chrono::milliseconds CopyProgress::retry_pause() const {
  return error_.is_final ? kStoppedCopyPause : std::min(kCopyRetryPauseMin * (1 << failures_), kCopyRetryPauseMax);
}

void CopyProgress::describe(SurveyedPartition& surveyed, std::uint64_t log_bytes, Instant now) const {
  surveyed.source_end = source_end_.value;
  surveyed.last_plain_offset = last_plain_offset_.value < surveyed.end ? last_plain_offset_.value : -1;
  surveyed.highest_producer_id = highest_producer_id_.value;
  surveyed.copied_bytes = bytes_;
  surveyed.data = data_;
  surveyed.is_retrying = failures_ > 0 && !error_.is_final;
  if (written_at_) surveyed.idle_ms = (now - *written_at_) / std::chrono::milliseconds{1};
  if (error_.is_final || now - first_failure_ >= kFailureGrace) surveyed.problem = error_.message;

  LinkLag& lag = surveyed.lag;
  lag.records = std::clamp<std::int64_t>(source_end_.value - surveyed.high_watermark, 0, kPartitionLagMax);
  const auto stored_records = static_cast<double>(std::max<std::int64_t>(surveyed.end - surveyed.start, 1));
  const double record_bytes =
      bytes_ > 0 ? static_cast<double>(bytes_) / records_ : static_cast<double>(log_bytes) / stored_records;
  lag.bytes =
      static_cast<std::int64_t>(std::min(record_bytes * static_cast<double>(lag.records), double{kPartitionLagMax}));
  const Instant::duration age = now - last_complete().value_or(began_);
  lag.ms = confirmed_ && age < kPollGrace ? 0 : age / std::chrono::milliseconds{1};
}

}  // namespace muir::server
