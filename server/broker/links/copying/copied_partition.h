#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/broker/links/copying/copy_host.h"
#include "server/broker/links/copying/copy_progress.h"
#include "server/broker/links/copying/missed_deletions.h"
#include "server/replica/partitions/partition.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

class Tenant;

inline constexpr std::int16_t kLastFetchByName = 12;

// Applies what the source says about one partition to its copy, during one leader epoch of this broker.  After a
// failure the caller looks for the source's leader again, and begins with bind().  An error is final if the operator
// has to act.
// Owner: the LinkCopier.  One task at a time uses it.
class CopiedPartition {
 public:
  // `former` is the object of an earlier epoch, or null.
  CopiedPartition(CopyHost& host, TopicCopy mark, PartitionId index, Epoch leader_epoch, const CopiedPartition* former);

  const TopicCopy& mark() const { return mark_; }
  PartitionKey key() const { return {mark_.topic_id, index_}; }
  Epoch leader_epoch() const { return leader_epoch_; }
  Epoch source_epoch() const { return source_epoch_; }
  CopyProgress& progress() { return progress_; }
  const CopyProgress& progress() const { return progress_; }
  void describe(SurveyedPartition& surveyed, const storage::Log& stored) const;

  // Removes the records of a drill, if the link has this phase_version.  Returns true once the log has none.
  Task<bool> return_to(CopyEnd sealed, std::int64_t phase_version);

  // The epoch has ended, or the topic is no copy any more.
  void retire() { is_retired_ = true; }
  bool is_retired() const { return is_retired_; }

  // Prepares for a leader of the source.  The functions below require that it has succeeded.
  LinkResult<> bind(Epoch source_epoch);
  const storage::Log& log() const { return partition_->log(); }

  // Removes what the source does not have.  `common_end` is where the leader epochs of both logs part, if that is
  // known.
  Task<LinkResult<>> reconcile(Offset source_start, std::optional<Offset> common_end);

  Offset fetch_offset() const;
  bool is_behind() const { return log().log_end_offset() < progress_.source_end(); }
  // Returns whether the next fetch has to wait for the followers here.
  bool awaits_followers();

  // Applies a response to a fetch at fetch_offset().  `confirmed` is as in CopyProgress::fetched().
  Task<LinkResult<>> apply(const wire::FetchResponse::PartitionData& data, std::shared_ptr<const Instant> confirmed);
  // Appends the batches of `records` that reach beyond the end.
  Task<LinkResult<>> append(ByteView records);

  // Raises the log start to that of the source, as far as the high watermark allows.
  Task<LinkResult<>> follow_log_start();
  bool has_deleted_records() const { return last_batch_.empty() && log().log_start_offset() < source_start_; }

  // The rest serves compare_keys().  append() fails and wishes for it if the copy may have missed a tombstone.
  bool take_wish_for_keys() { return std::exchange(wishes_for_keys_, false); }
  std::shared_ptr<storage::Log> shared_log() const { return partition_->shared_log(); }
  Offset source_start() const { return source_start_; }
  wire::FetchRequest single_fetch(Offset from, std::int32_t bytes_max) const;
  std::optional<std::int16_t> fetch_version_max() const {
    return mark_.source_id.is_zero() ? std::optional(kLastFetchByName) : std::nullopt;
  }
  // The comparison began at `began`, and has read the source up to `end`.
  void set_missed(std::unique_ptr<MissedDeletions> missed, Offset end, Instant began);
  void give_up_keys(const std::string& why);

 private:
  LinkResult<> check_role() const;
  LinkResult<> require_epoch_above(Epoch epoch);
  void request_epoch(Epoch epoch);
  bool is_empty() const { return log().log_start_offset() == log().log_end_offset(); }
  bool may_miss_tombstones() const;
  LinkError lost_at_source(std::string_view sign);
  Task<LinkResult<>> stop_or_begin_again(const char* sign);
  Task<LinkResult<>> append_with_missed(const CopyPiece& piece);
  Task<LinkResult<>> truncate(Offset offset, std::string reason);
  Task<LinkResult<>> continue_at(Offset offset);
  Task<LinkResult<>> append_piece(const CopyPiece& piece);
  LinkResult<std::shared_ptr<const Tenant>> admit_for_tenant(const CopyPiece& piece);

  CopyHost& host_;
  const TopicCopy mark_;
  const PartitionId index_;
  const Epoch leader_epoch_;
  std::shared_ptr<Partition> partition_;
  CopyProgress progress_;
  bool is_retired_ = false;

  Epoch source_epoch_ = kNoEpoch;
  Epoch matched_epoch_ = kNoEpoch;
  Offset source_start_{0};
  OwnedBytes last_batch_;  // Not empty while the source has to show that it has this batch too.

  std::optional<Instant> same_keys_at_;  // When the copy was empty, or a comparison began.
  Offset compared_end_{0};
  std::unique_ptr<MissedDeletions> missed_;  // For the offsets below compared_end_.
  std::string keys_problem_;
  bool wishes_for_keys_ = false;
  bool is_lost_at_source_ = false;
  bool was_truncated_ = false;          // The followers have not truncated yet.
  std::size_t unreplicated_bytes_ = 0;  // Appended since the followers last had everything.
  Instant last_replicated_{};
};

using CopiedPartitionPtr = std::shared_ptr<CopiedPartition>;

// Returns the error for a code that the source has sent for a topic or partition.
LinkError rejected_by_source(wire::ErrorCode code);

}  // namespace muir::server
