#pragma once

#include <utility>
#include <vector>

#include "storage/log/recovery/cut_records.h"
#include "storage/log/recovery/gap_search.h"
#include "storage/log/recovery/segment_recovery.h"

namespace muir::storage {

// Fills a Log from its directory: Kafka's LogLoader.  Runs once, blocking, before the Log has an owner.
class LogLoader {
 public:
  LogLoader(LogState& log, LogRecovery& recovery, LogOpenParams params)
      : log_(log), recovery_(recovery), params_(std::move(params)) {
    recovered_producers_.clear(kNoOffset);
  }

  Result<void> load();

 private:
  Result<void> prepare_directory();
  Result<void> check_key_slot();
  Result<void> check_topic_id();
  Result<void> finish_interrupted_work();
  Result<void> load_epochs();
  void check_log_start();
  Result<void> load_inventory();
  Result<void> load_segments();
  Result<void> load_segment(Offset base_offset, std::optional<Offset> next_base_offset);
  Result<std::shared_ptr<Segment>> open_segment(Offset base_offset);
  Result<bool> mark_lost_end(Segment& segment, Offset next_base_offset);
  Result<void> rebuild_indexes(const std::shared_ptr<Segment>& segment);
  Result<void> check_clean_stop();
  Result<void> recover_unflushed_segments();
  Result<void> forget_what_was_lost_before(std::size_t index);
  Result<void> load_producers_before(Offset base_offset);
  Result<RecoveryRules> rules_after_crash(std::size_t index);
  Result<std::uint32_t> recover(const std::shared_ptr<Segment>& segment, const RecoveryRules& rules);
  std::optional<ResumePoint> resume(const std::shared_ptr<Segment>& segment);
  Offset kept_end() const;
  void mended(std::string_view what);
  Result<void> remove_segments_from(std::size_t index, bool may_keep = true);
  Result<void> drop_unused_segment();
  Result<void> find_gaps();
  Result<void> rebuild_epochs();
  Result<void> restore_first_epochs();
  Result<void> make_end_consistent();
  Result<void> find_end();
  Result<void> begin_segment(Offset base_offset);
  Result<void> make_epochs_consistent(Offset log_start_offset);
  Result<void> store_rebuilt_indexes();
  Result<void> load_producers();
  Result<void> list_segments();
  Result<void> sync_removals();
  Result<void> load_encryption();
  bool has_file(const std::string& name) const;

  LogState& log_;
  LogRecovery& recovery_;
  LogOpenParams params_;
  std::vector<std::string> names_;  // Of the directory, sorted.
  LeaderEpochs epochs_;
  GapSearch gap_search_{log_, params_, epochs_};
  CutRecords cut_records_{log_, params_, recovery_};
  std::vector<EpochEntry> stored_epochs_;  // What the file had.
  ProducerState recovered_producers_;      // Of the batches below its end offset, while segments are recovered.
  bool epochs_are_damaged_ = false;
  bool epochs_are_in_doubt_ = false;  // The inventory has another checksum of them.
  std::vector<std::shared_ptr<Segment>> rebuilt_;
  bool has_removed_segments_ = false;
  bool has_removed_epochs_ = false;
  bool is_new_ = false;  // The directory was not there.
  bool begins_ = false;  // There was no segment.
};

}  // namespace muir::storage
