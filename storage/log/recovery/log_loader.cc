#include "storage/log/recovery/log_loader.h"

#include <algorithm>
#include <limits>

#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/files/checkpoint_file.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/recovery/epoch_check.h"
#include "storage/log/recovery/log_rebuild.h"
#include "storage/log/recovery/producer_replay.h"
#include "storage/log/recovery/remaining_recovery.h"
#include "storage/log/recovery/temporary_files.h"
#include "storage/log/segment/log_encryption.h"
#include "storage/log/segment/shortened_segment.h"

namespace muir::storage {

Result<void> LogLoader::load() {
  log_.fills_gaps = params_.finds_gaps;
  log_.has_other_copy = params_.has_other_copy || log_.name.state == PartitionDirectory::State::future;
  using Step = Result<void> (LogLoader::*)();
  for (const Step step :
       {&LogLoader::prepare_directory, &LogLoader::check_key_slot, &LogLoader::check_topic_id,
        &LogLoader::finish_interrupted_work, &LogLoader::load_epochs, &LogLoader::load_inventory,
        &LogLoader::load_segments, &LogLoader::check_clean_stop, &LogLoader::recover_unflushed_segments,
        &LogLoader::drop_unused_segment, &LogLoader::find_gaps, &LogLoader::rebuild_epochs,
        &LogLoader::restore_first_epochs, &LogLoader::make_end_consistent, &LogLoader::store_rebuilt_indexes,
        &LogLoader::load_producers, &LogLoader::list_segments, &LogLoader::sync_removals,
        &LogLoader::load_encryption}) {
    const auto done = (this->*step)();
    if (!done) return done;
  }
  return ok();
}

Result<void> LogLoader::prepare_directory() {
  const auto status = log_.disk.status(log_.directory).get();
  if (!status) return status.error();
  is_new_ = !*status;
  if (is_new_) return log_.disk.create_directory(log_.directory).get();
  auto names = log_.disk.list(log_.directory).get();
  if (!names) return names.error();
  names_ = std::move(*names);
  return ok();
}

bool LogLoader::has_file(const std::string& name) const {
  return std::binary_search(names_.begin(), names_.end(), name);
}

Result<void> LogLoader::check_key_slot() {
  if (!params_.key_slot && has_file(std::string(kEncryptionMetadataFile))) return EncryptionErrc::no_key_source;
  return ok();
}

Result<void> LogLoader::load_encryption() {
  if (!params_.key_slot) return ok();
  const Uuid id = log_.config.original_id.is_zero() ? log_.topic_id.value_or(kZeroUuid) : log_.config.original_id;
  auto loaded =
      LogEncryption::load(log_.disk, log_.directory, params_.key_slot, id, log_.name.partition, log_.segments);
  if (!loaded) return loaded.error();
  log_.encryption = std::move(*loaded);
  if (log_.segments.size_bytes() > 0 || has_file(std::string(kEncryptionMetadataFile))) return ok();
  // The empty file keeps a broker that loses its key source from using a new log as a plain one.
  const auto marker = log_.disk.open(log_.path(std::string(kEncryptionMetadataFile)), OpenMode::create).get();
  if (!marker) return marker.error();
  return log_.disk.sync_directory(log_.directory).get();
}

Result<void> LogLoader::check_topic_id() {
  const auto found = read_partition_metadata(log_.disk, log_.directory).run_inline();
  if (!found) return found.error();
  if (*found && params_.topic_id && **found != *params_.topic_id) return Errc::inconsistent_topic_id;
  log_.topic_id = *found ? *found : params_.topic_id;
  if (*found || !params_.topic_id) return ok();
  log_.names.note_change();
  return write_partition_metadata(log_.disk, log_.directory, *params_.topic_id).run_inline();
}

Result<void> LogLoader::finish_interrupted_work() {
  if (is_new_) return ok();
  log_.mark.load(names_);
  if (params_.finds_gaps) gap_search_.note_files(names_);
  return TemporaryFiles(log_, names_).resolve();
}

Result<void> LogLoader::load_epochs() {
  const auto text = read_text(log_.disk, log_.path(std::string(kLeaderEpochFile))).run_inline();
  if (!text) return text.error();
  auto epochs = LeaderEpochs::parse(*text);
  epochs_are_damaged_ = text->empty() || !epochs || epochs->format() != *text;
  if (!epochs_are_damaged_) {
    stored_epochs_ = epochs->entries();
    epochs_ = std::move(*epochs);
  }
  if (params_.keeps_synced_records) check_log_start();
  log_.log_start_offset = params_.log_start_offset;
  return ok();
}

// Each rise of the log start is written to the file of epochs at once.  A checkpoint that is too high would remove
// records, also from the other replicas.  A leader corrects one that is too low.
void LogLoader::check_log_start() {
  std::optional<Offset> confirmed;
  if (!stored_epochs_.empty()) confirmed = stored_epochs_.front().start_offset;
  const auto first = std::ranges::find_if(names_, [](const std::string& name) { return name.ends_with(kLogSuffix); });
  const auto first_base_offset = first == names_.end() ? std::nullopt : offset_of_file(*first);
  if (epochs_are_damaged_ && params_.finds_gaps) confirmed = first_base_offset;
  if (!confirmed || params_.log_start_offset <= *confirmed) return;
  if (first_base_offset < params_.log_start_offset) mended("log-start-offset-checkpoint");
  params_.log_start_offset = *confirmed;
}

Result<void> LogLoader::load_inventory() {
  if (!has_file(std::string(kSegmentInventoryFile))) return ok();
  const auto text = read_text(log_.disk, log_.path(std::string(kSegmentInventoryFile))).run_inline();
  if (!text) return text.error();
  log_.inventory = SegmentInventory::parse(*text);
  if (!log_.mark.exists() && log_.inventory.has_sizes()) {  // Another broker may have compacted the log since.
    const auto written = log_.inventory.write(log_.disk, log_.directory, log_.inventory.without_sizes()).run_inline();
    if (!written) return written;
  }
  if (params_.finds_gaps) gap_search_.note_inventory(names_);
  const auto listed = log_.inventory.entries().find(kEpochsInInventory);
  if (listed == log_.inventory.entries().end() || epochs_are_damaged_) return ok();
  const Offset end{listed->second.size_bytes};
  epochs_are_in_doubt_ = listed->second != checksum_of_epochs(epochs_, end);
  if (!epochs_are_in_doubt_) {
    gap_search_.checked_epochs_end = end;
  } else if (log_.config.is_tiered) {
    epochs_are_damaged_ = true;  // The remote metadata has the epochs of the uploaded records.
  }
  return ok();
}

Result<void> LogLoader::find_gaps() {
  if (!params_.finds_gaps || log_.segments.empty()) return ok();
  std::optional<Offset> first_epoch_start;
  if (!stored_epochs_.empty()) first_epoch_start = stored_epochs_.front().start_offset;
  const auto has_lost_start = gap_search_.keep_lost_start(first_epoch_start);
  if (!has_lost_start) return has_lost_start.error();
  recovery_.has_lost_start = *has_lost_start;
  return gap_search_.find_gaps(kept_end());
}

// Every batch says its epoch.
Result<void> LogLoader::rebuild_epochs() {
  const bool is_empty = log_.segments.empty() || (log_.segments.size() == 1 && log_.segments[0]->size_bytes() == 0);
  if (is_empty && epochs_are_damaged_) epochs_.clear();
  if (is_empty) return ok();
  if (!epochs_are_damaged_) {
    if (!params_.keeps_synced_records) return ok();
    const auto is_wrong =
        batches_contradict(epochs_, log_.segments,
                           params_.finds_gaps ? gap_search_.checked_epochs_end : log_.segments.active()->base_offset(),
                           epochs_are_in_doubt_);
    if (!is_wrong) return is_wrong.error();
    if (!*is_wrong) return ok();
  }
  epochs_.truncate_from_end(epochs_are_damaged_ ? Offset{0} : log_.segments.first()->base_offset());
  Offset last_batch;
  for (std::size_t i = 0; i < log_.segments.size(); ++i) {
    const auto is_whole = note_epochs(*log_.segments[i], epochs_, last_batch).run_inline();
    if (!is_whole) return is_whole.error();
    if (*is_whole || !params_.finds_gaps) continue;
    const auto rebuilt = LogRebuild(log_, kept_end()).around(log_.segments[i]->base_offset()).run_inline();
    if (!rebuilt) return rebuilt.error();
  }
  // The file is written with the first sync of the log, and messages of old formats have no epochs.
  const bool was_synced = params_.clean_shutdown || log_.segments.first()->base_offset() < params_.recovery_point;
  if (was_synced && epochs_.entries() != stored_epochs_) mended(kLeaderEpochFile);
  return ok();
}

// A crash can undo a rise of the log start that the file of epochs already has.  The records that come back would be
// uploaded with a later epoch than their own, and followers would not learn that they have diverged there.
Result<void> LogLoader::restore_first_epochs() {
  const auto first = epochs_.earliest();
  if (!first || first->start_offset <= params_.log_start_offset) return ok();
  if (params_.clean_shutdown && !log_.config.is_tiered && !params_.finds_gaps) return ok();
  return prepend_epochs_of(log_.segments, epochs_);
}

void LogLoader::mended(std::string_view what) {
  if (!recovery_.mended.empty()) recovery_.mended += ", ";
  recovery_.mended += what;
}

Result<void> LogLoader::load_segments() {
  std::vector<Offset> base_offsets;
  for (const std::string& name : names_) {
    const auto offset = offset_of_file(name);
    if (!offset) continue;
    if (name == offset_file_name(*offset, kSnapshotSuffix)) {
      const auto status = log_.disk.status(log_.path(name)).get();
      if (!status) return status.error();
      if (*status) log_.snapshots.add_existing(*offset, (*status)->size_bytes);
      if (*status && !params_.clean_shutdown && params_.recovery_point <= *offset)
        log_.snapshots.mark_unsynced(*offset);
    }
    if (name == offset_file_name(*offset, kLogSuffix)) base_offsets.push_back(*offset);
    const bool is_index =
        name.ends_with(kIndexSuffix) || name.ends_with(kTimeIndexSuffix) || name.ends_with(kTxnIndexSuffix);
    if (!is_index || has_file(offset_file_name(*offset, kLogSuffix))) continue;
    const auto removed = log_.disk.remove(log_.path(name)).get();
    if (!removed) return removed;
  }
  for (std::size_t i = 0; i < base_offsets.size(); ++i) {
    const auto next = i + 1 < base_offsets.size() ? std::optional(base_offsets[i + 1]) : std::nullopt;
    const auto loaded = load_segment(base_offsets[i], next);
    if (!loaded) return loaded;
  }
  return ok();
}

// Returns null if the file does not exist.
Result<std::shared_ptr<Segment>> LogLoader::open_segment(Offset base_offset) {
  const auto status = log_.disk.status(log_.path(offset_file_name(base_offset, kLogSuffix))).get();
  if (!status) return status.error();
  if (!*status) return std::shared_ptr<Segment>();
  if ((*status)->size_bytes > std::numeric_limits<std::int32_t>::max()) return Errc::corrupt_segment;
  return Segment::existing({log_.disk, log_.directory, base_offset}, log_.config, **status, log_.clock.wall_ms());
}

Result<void> LogLoader::load_segment(Offset base_offset, std::optional<Offset> next_base_offset) {
  const auto segment = open_segment(base_offset);
  if (!segment) return segment.error();
  if (!*segment) return ok();
  const bool has_indexes = has_file(offset_file_name(base_offset, kIndexSuffix)) &&
                           has_file(offset_file_name(base_offset, kTimeIndexSuffix));
  auto loaded = has_indexes ? (*segment)->load_indexes().run_inline() : Result<void>{Errc::corrupt_index};
  if (!loaded && loaded.error() != Errc::corrupt_index) return loaded;
  if (has_indexes && next_base_offset && params_.may_cut && (!loaded || (*segment)->size_bytes() == 0)) {
    const auto is_marked = mark_lost_end(**segment, *next_base_offset);
    if (!is_marked) return is_marked.error();
    if (*is_marked) return load_segment(base_offset, std::nullopt);
  }
  const bool is_trusted = params_.clean_shutdown || (next_base_offset && *next_base_offset <= params_.recovery_point);
  const bool is_resized = params_.finds_gaps && next_base_offset && log_.inventory.has_other_size(**segment);
  if (is_resized) gap_search_.suspect_end(*next_base_offset);
  // A crash leaves incomplete indexes of the segments that were not synced, and none during a compaction.
  const bool has_other_aborts = is_trusted && log_.inventory.has_other_aborts(**segment);
  const bool may_be_outdated = params_.finds_gaps && !log_.mark.exists();
  if (is_resized || (is_trusted && !loaded && (has_indexes || params_.clean_shutdown)) ||
      (has_other_aborts && !may_be_outdated))
    mended(offset_file_name(base_offset, kIndexSuffix));
  if (!loaded || is_resized || has_other_aborts) loaded = rebuild_indexes(*segment);
  if (loaded) log_.segments.add(*segment);
  return loaded;
}

// Fills a shortened file with zeros as far as its indexes reach, and returns whether it did.  Readers and the cleaner
// then find damage there, also after the next start.  With new indexes the loss would look like a gap of compaction,
// and the aborted transactions and timestamps of the lost part would be forgotten.
Result<bool> LogLoader::mark_lost_end(Segment& segment, Offset next_base_offset) {
  const auto shortened = check_for_lost_end(log_.disk, log_.directory, segment, next_base_offset);
  if (!shortened) return shortened.error();
  if (!*shortened) return false;
  recovery_.shortened_files.push_back(segment.file_path());
  if (params_.finds_gaps) gap_search_.suspect_end(next_base_offset);
  if (params_.finds_gaps) return false;
  if (!(*shortened)->is_torn && !params_.has_other_copy) return false;  // Readers skip the gap, as with Kafka.
  const auto file = segment.file().get();
  if (!file) return file.error();
  const auto filled = (*file)->truncate((*shortened)->indexed_bytes).get();
  if (!filled) return filled.error();
  const auto synced = (*file)->sync_data().get();
  if (!synced) return synced.error();
  return true;
}

// Cuts nothing, because that would leave a gap before the next segment.  A torn segment is recovered later.  Other
// damage stays until a reader finds it.
Result<void> LogLoader::rebuild_indexes(const std::shared_ptr<Segment>& segment) {
  if (params_.finds_gaps) {
    segment->begin_rebuild();
    gap_search_.rebuild_later(segment->base_offset());
    return ok();
  }
  const auto recovered = recover(segment, {});
  if (recovered) return ok();
  const bool may_be_damaged = params_.may_cut || params_.clean_shutdown;
  if (!is_damage(recovered.error()) || !may_be_damaged) return recovered.error();
  return segment->end_rebuild(segment->damaged_at(), false).run_inline();
}

// Returns how many bytes were cut.
Result<std::uint32_t> LogLoader::recover(const std::shared_ptr<Segment>& segment, const RecoveryRules& rules) {
  const auto before = rules.resumes_at != nullptr ? ok() : load_producers_before(segment->base_offset());
  if (!before) return before.error();
  bool has_damage = false;
  const auto cut = recover_segment(*segment, epochs_, recovered_producers_, rules, &has_damage).run_inline();
  if (has_damage) recovery_.damaged_file = segment->file_path();
  rebuilt_.push_back(segment);
  if (!cut) return cut;
  recovery_.bytes_walked += segment->size_bytes() + *cut;
  if (rules.resumes_at != nullptr) recovery_.bytes_walked -= static_cast<std::uint64_t>(rules.resumes_at->end_position);
  if (*cut > 0) {
    recovery_.cut_file = segment->file_path();
    recovery_.cut_position = segment->size_bytes();
    recovery_.bytes_cut = *cut;
  }
  return cut;
}

std::optional<ResumePoint> LogLoader::resume(const std::shared_ptr<Segment>& segment) {
  ResumePoints points(log_);
  auto point = points.find_in(segment).run_inline();
  if (!point ||
      epochs_.epoch_for_offset(Offset{point->end_offset - 1}).value_or(kNoEpoch).value != point->leader_epoch ||
      !ResumePoints::rewind_indexes(*point, *segment).run_inline())
    return std::nullopt;
  points.load_producers(*point, recovered_producers_);
  return point;
}

// Returns the offset up to which batches stay after damage.  The other replicas have had what is committed.
Offset LogLoader::kept_end() const {
  return std::max(params_.recovery_point, params_.finds_gaps ? params_.high_watermark : kNoOffset);
}

Result<RecoveryRules> LogLoader::rules_after_crash(std::size_t index) {
  RecoveryRules rules{.may_cut = params_.may_cut,
                      .fills_gaps = params_.finds_gaps,
                      .trusts_epochs = !epochs_are_in_doubt_ && !epochs_are_damaged_};
  if (params_.keeps_synced_records) rules.synced_end = kept_end();
  if (params_.has_other_copy) rules.skips_end = log_.mark.skips_end();
  rules.has_no_old_epochs = params_.finds_gaps && rules.trusts_epochs && log_.mark.exists();
  rules.before_cut = [this, segment = log_.segments[index]](std::uint32_t position, Offset offset) {
    return cut_records_.before_cut(*segment, position, offset);
  };
  if (index + 1 == log_.segments.size()) {
    rules.lost_base_offset = gap_search_.missing_after(log_.segments[index]->base_offset());
    return rules;
  }
  Segment& next = *log_.segments[index + 1];
  rules.next_base_offset = next.base_offset();
  const auto file = next.file().get();
  if (!file) return file.error();
  const auto header = read_header_at(*file, 0, next.size_bytes()).run_inline();
  if (!header) return header.error();
  if (*header) rules.next_epoch = (*header)->leader_epoch;
  return rules;
}

// From where the segment recovered last ended, or the newest snapshot, by the batches that follow.  A segment that is
// damaged itself gives what it has: it is still to be recovered, and then everything behind it again.
Result<void> LogLoader::load_producers_before(Offset base_offset) {
  ProducerState& state = recovered_producers_;
  if (state.end_offset() == kNoOffset || state.end_offset() > base_offset ||
      (params_.finds_gaps && log_.snapshots.offsets().contains(base_offset))) {
    const auto loaded = log_.snapshots
                            .load_newest(state, params_.log_start_offset, base_offset, log_.clock.wall_ms(),
                                         log_.config.producer_id_expiration_ms)
                            .run_inline();
    if (!loaded) return loaded;
  }
  const auto replayed = replay_segments(log_.segments, state, base_offset).run_inline();
  if (!replayed) return replayed;
  state.set_end_offset(base_offset);
  return ok();
}

// A clean stop leaves a snapshot and the recovery point at the end.  Another log was copied from a running broker.
Result<void> LogLoader::check_clean_stop() {
  if (!params_.clean_shutdown || !params_.keeps_synced_records || log_.segments.empty()) return ok();
  const auto end = log_.segments.active()->read_next_offset().run_inline();
  if (!end || *end < params_.recovery_point || *end <= params_.log_start_offset) return ok();  // See find_end().
  const bool is_at_point = params_.recovery_point == Offset{0} || params_.recovery_point == *end;
  if (is_at_point && log_.snapshots.offsets().contains(*end)) return ok();
  const auto is_contiguous = log_.segments.active()->is_contiguous().run_inline();
  if (!is_contiguous || !*is_contiguous) return ok();
  Offset last_batch;
  for (std::size_t i = 0; i < log_.segments.size(); ++i) {
    if (i + 1 < log_.segments.size() && log_.end_offset_of(i) <= params_.recovery_point) continue;
    if (const auto rebuilt = rebuild_indexes(log_.segments[i]); !rebuilt) return rebuilt;
    if (const auto noted = note_epochs(*log_.segments[i], epochs_, last_batch).run_inline(); !noted)
      return noted.error();
  }
  return ok();
}

Result<void> LogLoader::recover_unflushed_segments() {
  if (params_.clean_shutdown || log_.segments.empty()) return ok();
  recovered_producers_.clear(kNoOffset);
  const std::size_t floor = log_.segments.floor(params_.recovery_point);
  const std::size_t first = floor == SegmentList::kNone ? 0 : floor;
  if (params_.finds_gaps) gap_search_.check_snapshot_later(log_.segments[first]->base_offset());
  RemainingSegments remaining;
  remaining.add(log_.segments.size() - first);
  for (std::size_t i = first; i < log_.segments.size(); ++i) {
    auto rules = rules_after_crash(i);
    if (!rules) return rules.error();
    const auto point = rules->trusts_epochs && rules->may_cut ? resume(log_.segments[i]) : std::nullopt;
    if (point) rules->resumes_at = &*point;
    const auto cut_bytes = recover(log_.segments[i], *rules);
    if (!cut_bytes && params_.finds_gaps && is_damage(cut_bytes.error())) {
      const auto split =
          LogRebuild(log_, kept_end()).split_at_damage(i, recovered_producers_.end_offset()).run_inline();
      if (!split) return split;
      recovery_.damaged_file = log_.segments[i]->file_path();
      continue;
    }
    if (!cut_bytes) return cut_bytes.error();
    // What follows a hole is not the log any more.
    const bool reaches_next = params_.finds_gaps && recovered_producers_.end_offset() == rules->next_base_offset;
    if (*cut_bytes > 0 && !reaches_next) {
      const bool has_later_batches = rules->next_epoch || i + 2 < log_.segments.size();
      if (!has_later_batches || kept_end() < *rules->next_base_offset) return remove_segments_from(i + 1);
      gap_search_.suspect_end(*rules->next_base_offset);
    }
    const auto forgotten = forget_what_was_lost_before(i + 1);
    if (!forgotten) return forgotten;
    remaining.finish_one();
  }
  return ok();
}

// A segment that ends too early, between two batches, may have been compacted, or has lost its end in a crash, which
// the snapshot that was taken when the next one began has survived.  That would tell of sequences and of ends of
// transactions that are not in the log: the batches are asked instead.
Result<void> LogLoader::forget_what_was_lost_before(std::size_t index) {
  if (index >= log_.segments.size()) return ok();
  const Offset end = recovered_producers_.end_offset();  // Of the segment that was recovered last.
  return log_.snapshots.remove_between(end, log_.segments[index]->base_offset()).run_inline();
}

// The beginning of a roll that was not finished, or was undone on a disk that forgot so: the segment before it grew on.
Result<void> LogLoader::drop_unused_segment() {
  const std::size_t count = log_.segments.size();
  if (count < 2 || log_.segments.active()->size_bytes() > 0) return ok();
  const auto has_grown = has_grown_beyond(*log_.segments[count - 2], log_.segments.active()->base_offset());
  if (!has_grown && !is_damage(has_grown.error())) return has_grown.error();
  return has_grown && *has_grown ? remove_segments_from(count - 1) : ok();
}

Result<void> LogLoader::remove_segments_from(std::size_t index, bool may_keep) {
  has_removed_segments_ |= index < log_.segments.size();
  if (index == 0) log_.gaps.clear();
  while (log_.segments.size() > index) {
    const auto segment = log_.segments.remove(index);
    const auto discarded = may_keep ? cut_records_.remove(segment) : log_.discard(segment).run_inline();
    if (!discarded) return discarded;
  }
  return ok();
}

Result<void> LogLoader::begin_segment(Offset base_offset) {
  auto segment =
      Segment::create({log_.disk, log_.directory, base_offset}, log_.config, log_.clock.wall_ms()).run_inline();
  if (!segment) return segment.error();
  log_.segments.add(std::move(*segment));
  log_.log_end_offset = base_offset;
  log_.names.note_change();
  return ok();
}

// A clean stop leaves the recovery point at the end of the log.  Where that and the last batches disagree, one of them
// is damaged: unless the snapshot of the stop confirms the batches, or they are without a flaw, what comes goes to a
// new segment at the recovery point, so that no offset is given twice, and the old one stays as it is.
Result<void> LogLoader::find_end() {
  Segment& active = *log_.segments.active();
  const auto next = active.read_next_offset().run_inline();
  if (!next && !is_damage(next.error())) return next.error();
  const Offset end = params_.recovery_point;
  const bool may_doubt = params_.clean_shutdown && active.base_offset() < end;
  if (next && (*next == end || !may_doubt || log_.snapshots.offsets().contains(*next))) {
    log_.log_end_offset = *next;
    return ok();
  }
  if (next) {
    const auto is_contiguous = active.is_contiguous().run_inline();
    if (!is_contiguous) return is_contiguous.error();
    log_.log_end_offset = *next;
    if (*is_contiguous) return ok();
  }
  if (!may_doubt) return next.error();
  mended("the end of " + active.file_path() + ": the next segment begins at the recovery point");
  return begin_segment(end);
}

Result<void> LogLoader::make_end_consistent() {
  Offset checkpointed_start = params_.log_start_offset;
  bool files_were_lost = false;
  if (!log_.segments.empty()) {
    const auto found = find_end();
    if (!found) return found;
    // A clean stop leaves the recovery point at the end: a log start beyond it has never been.  One below it has, where
    // a truncation took the batch that it lay within (the batches end before both); then what is left was deleted.
    const bool is_possible = !params_.clean_shutdown || checkpointed_start <= params_.recovery_point;
    if (log_.log_end_offset < checkpointed_start && !is_possible) {
      mended("log-start-offset-checkpoint");
      checkpointed_start = Offset{0};
    }
    if (log_.log_end_offset < checkpointed_start) {
      files_were_lost = true;
      const auto removed = remove_segments_from(0, stored_epochs_.empty());  // Otherwise they confirm the start.
      if (!removed) return removed;
      epochs_.clear();
      const auto forgotten = log_.snapshots.remove_all().run_inline();
      if (!forgotten) return forgotten;
    }
  }
  if (log_.segments.empty()) {
    const auto begun = begin_segment(checkpointed_start);
    if (!begun) return begun;
    begins_ = true;
    log_.names.note_new_directory();
  } else {
    const auto opened = log_.segments.active()->open_for_append().run_inline();
    if (!opened) return opened;
    // Entries of markers that are not there would stand in the way of those to come.
    const auto cut = log_.segments.active()->transaction_index().truncate_to(log_.log_end_offset).run_inline();
    if (!cut) return cut;
  }
  const bool trusted = params_.clean_shutdown && !files_were_lost;
  const Offset end = log_.log_end_offset;
  log_.flushed.set_recovery_point(trusted ? end : std::min(params_.recovery_point, end));
  log_.flushed.raise_checkpoint_max(params_.recovery_point);
  log_.high_watermark = std::max(checkpointed_start, log_.segments.first()->base_offset());
  log_.log_start_offset = log_.config.is_tiered ? checkpointed_start : log_.high_watermark;

  return make_epochs_consistent(checkpointed_start);
}

Result<void> LogLoader::store_rebuilt_indexes() {
  for (const auto& segment : rebuilt_) {
    const std::size_t index = log_.segments.floor(segment->base_offset());
    const bool is_there = index != SegmentList::kNone && log_.segments[index] == segment;
    if (!is_there || segment == log_.segments.active()) continue;
    const auto written = segment->become_inactive().run_inline();
    if (!written) return written;
    const auto synced = segment->sync(true).run_inline();
    if (!synced) return synced;
  }
  // The snapshot at the end vouches for this one: see check_clean_stop().
  Segment& active = *log_.segments.active();
  const auto written =
      (active.must_spill_indexes() ? active.spill_indexes() : active.transaction_index().write_out()).run_inline();
  return written || is_out_of_space(written.error()) ? ok() : written;
}

// An epoch that begins at the end of the log leaves the file with the next sync, and one of lost records at once: a
// follower may get other epochs at their offsets.
Result<void> LogLoader::make_epochs_consistent(Offset log_start_offset) {
  const bool has_more_than_file = epochs_.entries() != stored_epochs_;  // Recovery has found some.
  const bool file_has_too_many = epochs_.truncate_from_end(log_.log_end_offset);
  has_removed_epochs_ = !stored_epochs_.empty() && stored_epochs_.back().start_offset != log_.log_end_offset &&
                        epochs_.epoch_for_offset(stored_epochs_.back().start_offset) != stored_epochs_.back().epoch;
  epochs_.truncate_from_start(log_start_offset);
  if (begins_ && params_.first_epoch) epochs_.assign(*params_.first_epoch, log_.log_end_offset);
  const bool has_less = begins_ && params_.first_epoch && epochs_.entries() != stored_epochs_;
  const bool must_write_now = has_more_than_file || has_less || has_removed_epochs_;
  log_.epochs.set_loaded(std::move(epochs_), must_write_now || file_has_too_many);
  if (!must_write_now) return ok();
  return (begins_ ? log_.epochs.write() : log_.epochs.write_if_there_is_room()).run_inline();
}

Result<void> LogLoader::load_producers() {
  std::vector<Offset> base_offsets;
  for (const auto& segment : log_.segments) base_offsets.push_back(segment->base_offset());
  const auto cleaned = log_.snapshots.remove_stray(base_offsets).run_inline();
  if (!cleaned) return cleaned;
  // A replay would end at the damage.
  if (!params_.finds_gaps && !recovery_.damaged_file.empty() &&
      recovered_producers_.end_offset() == log_.log_end_offset)
    log_.producers = std::move(recovered_producers_);
  return replay_producers(log_, log_.producers).run_inline();
}

// After a clean stop the inventory also has the active segment, which only matters after the next one.
Result<void> LogLoader::list_segments() {
  if (!log_.fills_gaps || (params_.clean_shutdown && log_.segments.size() == 1)) return ok();
  const auto listed = log_.write_inventory().run_inline();
  if (!listed || log_.mark.exists() || log_.segments.size() == 1) return listed;
  return log_.mark.store({.skips_end = log_.log_end_offset}).run_inline();
}

// What was removed must not come back beside what will be appended.
Result<void> LogLoader::sync_removals() {
  const bool has_removed_snapshots = log_.snapshots.take_removals();
  return has_removed_segments_ || has_removed_epochs_ || has_removed_snapshots ? log_.sync_names().run_inline() : ok();
}

}  // namespace muir::storage
