#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/broker/links/copying/copy_host.h"
#include "server/broker/links/copying/copy_progress.h"
#include "server/replica/partitions/partition.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

class Tenant;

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
  void describe(SurveyedPartition& surveyed, std::uint64_t log_bytes) const;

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

 private:
  LinkResult<> check_role() const;
  LinkResult<> require_epoch_above(Epoch epoch);
  void request_epoch(Epoch epoch);
  bool is_empty() const { return log().log_start_offset() == log().log_end_offset(); }
  bool may_miss_tombstones() const;
  bool outlasts_tombstones(Instant since) const;
  void end_first_pass();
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

  std::optional<Instant> last_written_;  // As the files said when this broker began to lead.
  std::optional<Instant> first_pass_;    // When the log got its first records, if it has not been complete since.
  bool was_truncated_ = false;           // The followers have not truncated yet.
  std::size_t unreplicated_bytes_ = 0;   // Appended since the followers last had everything.
  Instant last_replicated_{};
};

using CopiedPartitionPtr = std::shared_ptr<CopiedPartition>;

// Returns the error for a code that the source has sent for a topic or partition.
LinkError rejected_by_source(wire::ErrorCode code);

}  // namespace muir::server
