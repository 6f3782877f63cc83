#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "server/broker/links/context/copy_survey.h"
#include "server/broker/links/copying/fetched_batches.h"
#include "wire/base/clock.h"

namespace muir::server {

// The figures and the failures of one copied partition, for as long as this broker leads it.  Pure.
class CopyProgress {
 public:
  explicit CopyProgress(Instant now) : began_(now) {}

  void appended(const CopyPiece& piece, bool is_switching, Instant now);
  // A response has been applied.  `confirmed` is the time of the last response of its fetch session, which leaves out
  // the partitions that do not change.
  void fetched(Offset source_end, Offset end, std::shared_ptr<const Instant> confirmed);
  // The session says nothing about this partition any more.
  void left_session();
  // Returns whether the message differs from that of the last failure.
  bool failed(LinkError error, Instant now);

  Offset source_end() const { return source_end_; }
  // Returns when the copy was last known to have everything.
  std::optional<Instant> last_complete() const { return confirmed_ ? *confirmed_ : last_complete_; }
  int failures() const { return failures_; }  // In a row.
  std::chrono::milliseconds retry_pause() const;

  // Adds the figures to `surveyed`, which has its offsets.  `log_bytes` is the size of the log.
  void describe(SurveyedPartition& surveyed, std::uint64_t log_bytes, Instant now) const;

 private:
  Instant began_;
  Offset source_end_ = kNoOffset;
  std::optional<Instant> last_complete_;
  std::shared_ptr<const Instant> confirmed_;  // Null unless the copy has everything.
  std::int64_t bytes_ = 0;
  double records_ = 0;
  WrittenRanges data_;
  std::optional<Instant> written_at_;
  Offset last_plain_offset_ = kNoOffset;
  ProducerId highest_producer_id_ = kNoProducerId;
  int failures_ = 0;
  Instant first_failure_{};
  LinkError error_;
};

}  // namespace muir::server
