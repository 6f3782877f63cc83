#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "server/broker/links/state/state_batch.h"
#include "server/broker/links/state/state_table.h"

namespace muir::server {

// Follows one partition of an internal topic of the source into its section of the table.  If the section may have
// missed a record, or has one that the source has lost, the cursor reads the whole partition into a new section.  The
// old one stays until that is complete.  It does no I/O.
class StateCursor {
 public:
  // `part` outlives the cursor.  With `keeps_offsets`, only a tombstone or a later commit replaces an offset.
  StateCursor(FollowedTopic topic, StateTable::Part& part, std::uint32_t scope, bool keeps_offsets = false);

  // Begins to read up to `end`, and up to the next high watermark that the leader reports.
  void begin_pass(std::int32_t leader_epoch, std::int64_t end);
  void set_high_watermark(std::int64_t high_watermark);
  bool is_done() const { return has_high_watermark_ && is_verified_ && position_.next_offset >= target_; }

  // After a failure or a change of the leader, this is in the last batch, which has to be unchanged.
  std::int64_t fetch_offset() const { return is_verified_ ? position_.next_offset : position_.next_offset - 1; }
  void distrust() { is_verified_ = position_.last_batch == 0; }

  // Returns false if the cursor has gone back.  The other batches of the response do not apply then.
  Task<bool> take(StateBatch& batch, TurnBudget& budget);

  // Reads the partition again.
  void restart(std::int64_t log_start_offset);
  bool is_rebuilding() const { return rebuilt_ != nullptr; }
  // Replaces the section if the new one is complete.
  Task<void> finish();

  std::size_t bytes() const { return rebuilt_ ? rebuilt_->bytes() : part_.section.bytes(); }
  bool should_save() const { return part_.unsaved.bytes >= StateTable::kAtomicBytesMax / 2; }

 private:
  Task<void> keep_newer_offsets();

  const bool keeps_offsets_;
  std::set<std::string> deleted_;  // The keys of the old section for which the new one has seen a tombstone.
  const FollowedTopic topic_;
  StateTable::Part& part_;
  StatePosition position_;
  std::unique_ptr<StateSection> rebuilt_;
  std::optional<std::int32_t> leader_epoch_;
  std::int64_t target_ = 0;
  bool has_high_watermark_ = false;
  bool is_verified_ = false;
};

}  // namespace muir::server
