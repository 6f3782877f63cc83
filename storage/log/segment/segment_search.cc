// How a Segment finds batches and records, and where it is cut.
#include <bit>

#include "storage/log/batches/batch_verifier.h"
#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/files/file_names.h"
#include "storage/log/segment/log_encryption.h"
#include "storage/log/segment/record_search.h"
#include "storage/log/segment/segment.h"

namespace muir::storage {
namespace {

constexpr std::size_t kCopyChunkBytes = 1 << 20;

Result<std::optional<TimestampOffset>> first_stored_record(ByteView stored, const LogCipher* cipher,
                                                           std::int64_t timestamp, Offset from,
                                                           wire::DecompressionLimits limits) {
  OwnedBytes buffer;
  const auto batch = decrypt_copy(cipher, stored, buffer);
  if (!batch) return batch.error();
  return first_record_at_or_after(*batch, timestamp, from, limits);
}

// Does the same, and on the thread pool if the batch is large before or after decompression.
Task<Result<std::optional<TimestampOffset>>> search_batch(Disk& disk, ByteView stored, const LogCipher* cipher,
                                                          std::int64_t timestamp, Offset from,
                                                          wire::DecompressionLimits limits) {
  constexpr std::size_t kSearchedHereMax = 64 << 10;
  wire::DecompressionLimits here = limits;
  here.batch_bytes_max = std::min(here.batch_bytes_max, kSearchedHereMax);
  Result<std::optional<TimestampOffset>> found = Errc::invalid_record;
  if (stored.size() <= kSearchedHereMax) found = first_stored_record(stored, cipher, timestamp, from, here);
  if (found || found.error() != Errc::invalid_record) co_return found;
  const auto search = [&] { found = first_stored_record(stored, cipher, timestamp, from, limits); };
  const auto done = co_await disk.aside(search);
  if (!done) co_return done.error();
  co_return found;
}

// Returns false if damage may have made the present batch of `scanner` claim `target`.  The one before ends at `end`.
Task<Result<bool>> surely_holds(BatchScanner& scanner, const BatchHeader& header, Offset target, Offset end) {
  if (std::has_single_bit(static_cast<std::uint64_t>(header.base_offset.value ^ end.value))) co_return false;
  if (header.base_offset == target) co_return true;
  const auto intact = co_await scanner.check_crc();
  if (!intact && !is_damage(intact.error())) co_return intact.error();
  co_return intact.has_value();
}

}  // namespace

Error Segment::damaged(std::uint32_t position, Error error) {
  if (!is_damage(error)) return error;
  damaged_at_ = position;
  return error;
}

// A batch whose offsets do not follow from what came before is walked over: they lie outside of its CRC, and may have
// suffered where its records have not.  But then nobody knows what it held.
Task<Result<std::optional<ScannedBatch>>> Segment::scan_to(Offset target, ScanStart start) {
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, start.position, size_bytes_, BatchScanner::kLookupChunkBytes);
  scanner.tell(verified_);
  Offset end = base_offset_;
  std::optional<ScannedBatch> above;  // Follows a gap, or is damaged: right if the next batch begins above the target.
  std::optional<std::uint32_t> liar;  // Where one stands whose offsets cannot be.
  for (;;) {
    const auto batch = co_await scanner.next();
    // Where an index has led astray, what looks like an old format is the middle of a batch.
    const bool is_astray = start.last_offset && !batch && batch.error() == Errc::unsupported_message_format;
    if (is_astray) co_return damaged(scanner.position(), Errc::corrupt_segment);
    if (!batch) co_return damaged(scanner.position(), batch.error());
    if (!*batch && scanner.position() != size_bytes_) co_return damaged(scanner.position(), Errc::corrupt_segment);
    if (!*batch && !above && liar) co_return damaged(*liar, Errc::corrupt_segment);
    if (!*batch) co_return above;
    const BatchHeader& header = (*batch)->header;
    if (start.last_offset) {
      const Offset said = *std::exchange(start.last_offset, std::nullopt);
      const bool is_that = start.is_exact ? header.last_offset() == said : header.last_offset() <= said;
      if (!is_that) co_return damaged(start.position, Errc::corrupt_segment);
    }
    if (above && header.base_offset > target) co_return above;
    if (above) liar = std::exchange(above, std::nullopt)->position;
    if (header.base_offset < end || header.last_offset() < header.base_offset) {
      liar = (*batch)->position;
      continue;
    }
    if (header.last_offset() >= target && header.base_offset <= target) {
      if (liar) co_return *batch;
      const auto is_sure = co_await surely_holds(scanner, header, target,
                                                 (*batch)->position == start.position ? header.base_offset : end);
      if (!is_sure) co_return is_sure.error();
      if (*is_sure) co_return *batch;
    }
    if (header.last_offset() >= target && liar) co_return damaged(*liar, Errc::corrupt_segment);
    if (header.last_offset() >= target) {
      above = **batch;
    } else {
      end = header.last_offset() + 1;
    }
  }
}

Task<Result<std::optional<ScannedBatch>>> Segment::locate(Offset target) {
  const auto entry = co_await offset_index_.lookup(target);
  if (!entry && entry.error() != Errc::corrupt_index) co_return entry.error();
  if (!entry) {
    auto found = co_await scan_to(target, {});
    co_return found;
  }
  if (entry->position == 0 || entry->position >= size_bytes_) {
    auto found = co_await locate_without(*entry, target);
    co_return found;
  }
  auto found = co_await scan_to(target, {entry->position, entry->offset, true});
  if (found || !is_damage(found.error())) co_return found;
  found = co_await locate_without(*entry, target);
  co_return found;
}

// The entry is wrong, or the batch that it is about.  From the entry before, which is enough to pass that batch (and
// for entries that cover several batches, as old versions of Kafka wrote them); else from the beginning.
Task<Result<std::optional<ScannedBatch>>> Segment::locate_without(OffsetPosition entry, Offset target) {
  const auto before = co_await offset_index_.lookup(entry.offset + -1);
  if (before && before->position > 0 && before->position < std::min(entry.position, size_bytes_)) {
    auto found = co_await scan_to(target, {before->position, before->offset, false});
    if (found || !is_damage(found.error())) co_return found;
  }
  const auto found = co_await scan_to(target, {});
  if (found || !is_damage(found.error())) co_return found;
  // Recovery gives the first batch after damage an entry, which has only its last offset.
  const std::uint32_t damage = damaged_at_;
  const auto next_offset = co_await indexed_offset_from(entry.position + 1);
  if (!next_offset || !*next_offset) co_return found;
  const auto next = co_await offset_index_.lookup(**next_offset);
  if (!next || next->position >= size_bytes_) co_return found;
  const auto after = co_await scan_to(next->offset, {next->position, next->offset, true});
  if (after && *after && (*after)->header.base_offset <= target && target <= next->offset) co_return after;
  co_return damaged(damage, found.error());
}

Task<Result<Segment::Boundary>> Segment::boundary_before(std::uint32_t start, std::uint64_t end_max) {
  const auto entry = co_await offset_index_.lookup_position(end_max);
  if (!entry && entry.error() != Errc::corrupt_index) co_return entry.error();
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  if (entry && entry->position > start && entry->position < size_bytes_) {
    BatchScanner scanner(*file, entry->position, size_bytes_, BatchScanner::kLookupChunkBytes);
    scanner.tell(verified_);
    const auto first = co_await scanner.next();
    const bool is_that = first && *first && (*first)->header.last_offset() == entry->offset;
    if (is_that && (*first)->end_position() > end_max)
      co_return Boundary{entry->position, (*first)->header.base_offset};
    if (is_that) start = entry->position;
  }
  Boundary boundary{start, kNoOffset};
  BatchScanner scanner(*file, start, size_bytes_, BatchScanner::kLookupChunkBytes);
  scanner.tell(verified_);
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && !is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch || (*batch)->end_position() > end_max) co_return boundary;
    boundary = {(*batch)->end_position(), (*batch)->header.last_offset() + 1};
  }
}

// A file that cannot be found by its name is still the one that was opened.
Task<void> Segment::check_for_changes(std::int64_t now_ms) {
  const std::uint32_t size_before = size_bytes_;
  changes_.checked(now_ms);
  const auto status = co_await disk_.status(file_.path());
  if (!status || !*status || size_bytes_ != size_before) co_return;
  if (!changes_.is_changed(**status, size_bytes_)) co_return;
  verified_.remove(0, size_bytes_);
  fresh_ = {};
}

Task<Result<std::uint32_t>> Segment::verified_end(std::uint32_t begin, std::uint32_t end, Offset segment_end_offset,
                                                  const LeaderEpochs* epochs, Offset first_offset_min) {
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  const auto forgotten = co_await forget_evicted(**file, begin, end, size_bytes_, verified_);
  if (!forgotten) co_return forgotten.error();
  if (verified_.covers(begin, end)) co_return end;
  const BatchRange range{begin, end, size_bytes_, base_offset_, segment_end_offset, epochs, first_offset_min};
  const auto verdict = co_await verify_batches(*file, range);
  if (!verdict) co_return verdict.error();
  if (verdict->good_end == begin) co_return damaged(begin, Errc::corrupt_batch);
  if (epochs != nullptr) verified_.add(begin, verdict->good_end);
  co_return std::min(verdict->good_end, end);
}

// Where the search for a record of `entry`'s time or later begins: at the batch that the entry is about, if it is.
Task<Result<std::uint32_t>> Segment::start_for_timestamp(TimestampOffset entry, Offset from) {
  const auto batch = co_await locate(std::max(entry.offset, from));
  if (!batch && !is_damage(batch.error())) co_return batch.error();
  if (!batch) co_return std::uint32_t{0};
  if (from > entry.offset || entry.timestamp == kNoTimestamp) co_return *batch ? (*batch)->position : size_bytes_;
  const bool is_that =
      *batch && (*batch)->header.base_offset <= entry.offset && (*batch)->header.max_timestamp == entry.timestamp;
  co_return is_that ? (*batch)->position : std::uint32_t{0};
}

Task<Result<std::optional<TimestampOffset>>> Segment::find_by_timestamp(std::int64_t timestamp, Offset from,
                                                                        Offset segment_end_offset,
                                                                        wire::DecompressionLimits limits,
                                                                        const LogCipher* cipher, Epoch* leader_epoch) {
  const auto time = co_await time_index_.lookup(timestamp);
  if (!time && time.error() != Errc::corrupt_index) co_return time.error();
  const auto start = co_await start_for_timestamp(time ? *time : TimestampOffset{kNoTimestamp, base_offset_}, from);
  if (!start) co_return start.error();
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, *start, size_bytes_, BatchScanner::kLookupChunkBytes);
  scanner.tell(verified_);
  Offset end = base_offset_;
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch) co_return damaged(scanner.position(), batch.error());
    if (!*batch && scanner.position() != size_bytes_) co_return damaged(scanner.position(), Errc::corrupt_segment);
    if (!*batch) co_return std::optional<TimestampOffset>{};
    const BatchHeader header = (*batch)->header;
    // The time that the header says counts too, and where it says that the batch ends.
    const auto intact = co_await scanner.check_crc();
    if (!intact) co_return damaged((*batch)->position, intact.error());
    if (header.base_offset < end) co_return damaged((*batch)->position, Errc::corrupt_segment);
    end = header.last_offset() + 1;
    if (header.last_offset() < from || header.max_timestamp < timestamp) continue;
    const auto verified = co_await verified_end((*batch)->position, (*batch)->end_position(), segment_end_offset);
    if (!verified) co_return verified.error();
    const auto bytes = co_await scanner.bytes();
    if (!bytes) co_return bytes.error();
    const auto found = co_await search_batch(disk_, *bytes, cipher, timestamp, from, limits);
    if (!found && found.error() == Errc::invalid_record) co_return found.error();
    if (!found) co_return damaged((*batch)->position, found.error());
    if (!*found) continue;
    *leader_epoch = header.leader_epoch;
    co_return *found;
  }
}

Task<Result<std::optional<TimestampOffset>>> Segment::find_max_timestamp(Offset segment_end_offset,
                                                                         wire::DecompressionLimits limits,
                                                                         const LogCipher* cipher, Epoch* leader_epoch) {
  const auto checked = co_await check_max_timestamp();
  if (!checked) co_return checked.error();
  if (max_timestamp_.timestamp != kNoTimestamp) {
    const auto found = co_await find_by_timestamp(max_timestamp_.timestamp, base_offset_, segment_end_offset, limits,
                                                  cipher, leader_epoch);
    co_return found;
  }
  // Every batch has the same greatest time: none.  Kafka looks into the first one only, whose records may be of before
  // 1970.
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, 0, size_bytes_, BatchScanner::kLookupChunkBytes);
  scanner.tell(verified_);
  const auto batch = co_await scanner.next();
  if (!batch) co_return damaged(scanner.position(), batch.error());
  if (!*batch) co_return std::optional<TimestampOffset>{};
  const BatchHeader header = (*batch)->header;
  const auto verified = co_await verified_end(0, (*batch)->end_position(), segment_end_offset);
  if (!verified) co_return verified.error();
  const auto bytes = co_await scanner.bytes();
  if (!bytes) co_return bytes.error();
  const auto first = co_await search_batch(disk_, *bytes, cipher, kNoTimestamp, base_offset_, limits);
  if (!first && first.error() == Errc::invalid_record) co_return first.error();
  if (!first) co_return damaged(0, first.error());
  if (*first) *leader_epoch = header.leader_epoch;
  co_return *first;
}

Task<Result<void>> Segment::check_max_timestamp() {
  if (max_timestamp_is_checked_ || size_bytes_ == 0) co_return ok();
  const auto batch = co_await locate(max_timestamp_.offset);
  if (!batch && !is_damage(batch.error())) co_return batch.error();
  max_timestamp_is_checked_ = true;
  // Where the batch cannot be asked, the index may well be right.
  if (!batch) co_return ok();
  if (*batch) {
    const auto file = co_await file_.get();
    if (!file) co_return file.error();
    BatchScanner scanner(*file, (*batch)->position, size_bytes_, BatchScanner::kLookupChunkBytes);
    scanner.tell(verified_);
    const auto again = co_await scanner.next();
    if (!again) co_return is_damage(again.error()) ? Result<void>{ok()} : Result<void>{again.error()};
    const auto intact = co_await scanner.check_crc();
    if (!intact) co_return is_damage(intact.error()) ? Result<void>{ok()} : intact;
  }
  if (*batch && (*batch)->header.max_timestamp == max_timestamp_.timestamp &&
      (*batch)->header.base_offset <= max_timestamp_.offset) {
    // The last batches show whether the index has lost its last entries.
    const std::int64_t indexed = max_timestamp_.timestamp;
    const auto last = co_await locate(offset_index_.last_offset());
    const std::uint32_t start = last && *last ? (*last)->position : (*batch)->position;
    const auto scanned = co_await scan_max_timestamp(start);
    if (!scanned || max_timestamp_.timestamp == indexed) co_return scanned;
  }
  max_timestamp_ = {kNoTimestamp, base_offset_};
  const auto loaded = co_await scan_max_timestamp(0);
  co_return loaded;
}

Task<Result<std::optional<Offset>>> Segment::indexed_offset_from(std::uint64_t position) {
  auto entry = co_await offset_index_.ceiling(position);
  if (!entry) co_return entry.error();
  if (!*entry) co_return std::optional<Offset>{};
  if ((*entry)->position == position) {
    // Kafka's search looks at the first entry only to see whether it is larger, and then takes the one behind it.
    const auto first = co_await offset_index_.table().entry(0);
    if (!first) co_return first.error();
    if (first->position == position) entry = co_await offset_index_.ceiling(position + 1);
    if (!entry) co_return entry.error();
    if (!*entry) co_return std::optional<Offset>{};
  }
  // A damaged entry would hide aborted transactions from a reader.
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  const auto header = co_await read_header_at(*file, std::min((*entry)->position, size_bytes_), size_bytes_);
  if (!header) co_return header.error();
  const bool is_confirmed =
      *header && base_offset_ <= (*header)->base_offset && (*header)->last_offset() <= (*entry)->offset;
  co_return is_confirmed ? std::optional((*entry)->offset) : std::nullopt;
}

Task<Result<std::uint32_t>> Segment::truncate_to(Offset offset, std::int64_t now_ms) {
  Result<std::optional<ScannedBatch>> first_dropped = std::optional(ScannedBatch{});
  // To drop everything needs no search, which damage could make fail.
  if (base_offset_ < offset) first_dropped = co_await locate(offset);
  if (!first_dropped) co_return first_dropped.error();
  const auto offsets = co_await offset_index_.table().make_resident();
  if (!offsets) co_return offsets.error();
  const auto times = co_await time_index_.table().make_resident();
  if (!times) co_return times.error();
  const std::uint32_t before = size_bytes_;
  if (*first_dropped) {
    const auto cut = co_await cut_file((*first_dropped)->position);
    if (!cut) co_return cut.error();
  }
  const auto fewer_offsets = co_await offset_index_.truncate_to(offset);
  if (!fewer_offsets) co_return fewer_offsets.error();
  const auto fewer_times = co_await time_index_.truncate_to(offset);
  if (!fewer_times) co_return fewer_times.error();
  const auto fewer_aborted = co_await transaction_index_.truncate_to(offset);
  if (!fewer_aborted) co_return fewer_aborted.error();
  if (size_bytes_ == 0) {
    created_ms_ = now_ms;
    first_batch_timestamp_.reset();
  }
  last_indexed_ = size_bytes_;
  const auto loaded = co_await load_max_timestamp();
  if (!loaded) co_return loaded.error();
  co_return before - size_bytes_;
}

Task<Result<void>> Segment::load_max_timestamp() {
  max_timestamp_ = time_index_.last();
  const auto entry = co_await offset_index_.lookup(max_timestamp_.offset);
  if (!entry) co_return entry.error();
  const auto scanned = co_await scan_max_timestamp(std::min(entry->position, size_bytes_));
  co_return scanned;
}

// What cannot be walked says nothing about time.
Task<Result<void>> Segment::scan_max_timestamp(std::uint32_t start) {
  const auto file = co_await file_.get();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, start, size_bytes_, BatchScanner::kLookupChunkBytes);
  scanner.tell(verified_);
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && !is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch) co_return ok();
    const BatchHeader& header = (*batch)->header;
    if (header.max_timestamp > max_timestamp_.timestamp) max_timestamp_ = {header.max_timestamp, header.last_offset()};
  }
}

Task<Result<void>> Segment::cut_file(std::uint32_t size_bytes) {
  if (size_bytes == size_bytes_) co_return ok();
  const auto cut = co_await file_.cut(size_bytes);
  if (!cut) co_return cut;
  size_bytes_ = size_bytes;
  if (size_bytes < resume_position_) resume_position_ = 0;
  co_return ok();
}

Task<Result<void>> copy_bytes(FilePtr from, std::uint32_t begin, std::uint32_t end, FilePtr to) {
  OwnedBytes chunk;
  for (std::uint32_t at = begin; at < end; at += static_cast<std::uint32_t>(chunk.size())) {
    chunk.resize(std::min<std::size_t>(kCopyChunkBytes, end - at));
    const auto read = co_await from->read(at, chunk);
    if (!read) co_return read.error();
    if (*read != chunk.size()) co_return Errc::corrupt_segment;
    const ByteView whole = chunk;
    const auto written = co_await to->write(at - begin, {&whole, 1});
    if (!written) co_return written.error();
  }
  co_return co_await to->sync_data();
}

}  // namespace muir::storage
