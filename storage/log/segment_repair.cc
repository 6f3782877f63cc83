#include "storage/log/segment_repair.h"

#include <algorithm>
#include <utility>

#include "storage/log/segment/log_encryption.h"

namespace muir::storage {
namespace {

// Base offset, length, leader epoch, format and CRC: two batches that agree in them are the same.
constexpr std::size_t kIdentityBytes = 21;

// The CRC of an encrypted batch depends on its data key.
constexpr std::size_t kEncryptedIdentityBytes = wire::kBatchFrameBytes;

}  // namespace

SegmentRepair::SegmentRepair(LogState& log, LogAppender& appender, const std::string& file, std::vector<Source> sources,
                             std::size_t patch_bytes_max)
    : log_(log),
      appender_(appender),
      sources_(std::move(sources)),
      patch_bytes_max_(patch_bytes_max),
      truncations_(log.truncations) {
  for (std::size_t i = 0; i < log.segments.size(); ++i) {
    if (log.segments[i]->file_path() != file) continue;
    segment_ = log.segments[i];
    size_bytes_ = segment_->size_bytes();
    end_offset_ = log.end_offset_of(i);
    at_.offset = segment_->base_offset();
  }
}

bool SegmentRepair::is_unchanged() const {
  return log_.truncations == truncations_ && std::ranges::find(log_.segments, segment_) != log_.segments.end();
}

// Replicas have the same records at an offset if the same leader epoch wrote them (KIP-101).
bool SegmentRepair::is_of_this_log(const wire::BatchView& batch) const {
  return batch.crc_is_valid() && at_.offset <= batch.base_offset() && batch.last_offset() < end_offset_ &&
         log_.epochs.epochs().epoch_for_offset(batch.last_offset()) == batch.leader_epoch();
}

Task<Result<void>> SegmentRepair::step() {
  if (!is_unchanged()) co_return Errc::segments_changed;
  if (!file_) co_return co_await begin();
  const auto is_damaged = co_await find_damage();
  if (!is_damaged) co_return is_damaged.error();
  if (!*is_damaged) co_return ok();
  if (at_.position <= patched_at_) co_return Errc::corrupt_batch;  // The last patch did not help.
  for (const Source& source : sources_) {
    OwnedBytes patch = co_await fetch_same_batch(source);
    if (patch.empty()) patch = co_await fetch_up_to_intact_batch(source);
    if (!patch.empty()) co_return co_await overwrite(patch);
  }
  co_return Errc::corrupt_batch;
}

// Skips the records below the log start offset, which no replica serves.
Task<Result<void>> SegmentRepair::begin() {
  const auto prepared = co_await appender_.prepare_encryption();
  if (!prepared) co_return prepared;
  if (log_.encryption) cipher_ = log_.encryption->cipher();
  const auto file = co_await segment_->file();
  if (!file) co_return file.error();
  file_ = *file;
  if (log_.log_start_offset <= at_.offset) co_return ok();
  const auto first = co_await segment_->locate(log_.log_start_offset);
  if (first && *first) at_.position = (*first)->position;
  co_return ok();
}

// Moves at_ over intact batches.  Returns whether it stopped at a damaged one.
Task<Result<bool>> SegmentRepair::find_damage() {
  BatchScanner scanner(file_, at_.position, size_bytes_, kStepBytes);
  claimed_offset_.reset();
  for (const std::uint32_t end = std::min(size_bytes_, at_.position + kStepBytes); at_.position < end;) {
    const auto batch = co_await scanner.next();
    if (!batch && !is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch) co_return true;
    const BatchHeader header = (*batch)->header;
    if (header.base_offset < at_.offset) {
      // The CRC does not cover base offsets, so the previous batch may be the damaged one.
      at_ = std::exchange(before_gap_, std::nullopt).value_or(at_);
      co_return true;
    }
    if (end_offset_ <= header.base_offset) co_return true;
    const auto intact = co_await check_batch(scanner);
    if (!intact && !is_damage(intact.error())) co_return intact.error();
    if (!intact) claimed_offset_ = header.base_offset;
    if (!intact || end_offset_ <= header.last_offset()) co_return true;
    before_gap_ = at_.offset < header.base_offset ? std::optional(at_) : std::nullopt;
    at_ = {(*batch)->end_position(), header.last_offset() + 1};
  }
  co_return false;
}

Task<Result<void>> SegmentRepair::check_batch(BatchScanner& scanner) {
  const auto intact = co_await scanner.check_crc();
  if (!intact || !cipher_) co_return intact;
  const auto stored = co_await scanner.bytes();
  if (!stored) co_return stored.error();
  OwnedBytes buffer;
  const auto plain = decrypt_copy(cipher_.get(), *stored, buffer);
  if (!plain) co_return plain.error();
  co_return ok();
}

// Returns whether the file has an intact copy of `batch` at `position`.
Task<bool> SegmentRepair::file_has_batch(std::uint64_t position, ByteView batch) {
  const ByteView compared = cipher_ ? batch.first(kEncryptedIdentityBytes) : batch;
  const bool is_equal = co_await file_has(position, compared);
  if (!is_equal || !cipher_) co_return is_equal;
  BatchScanner scanner(file_, static_cast<std::uint32_t>(position), size_bytes_, batch.size());
  const auto found = co_await scanner.next();
  if (!found || !*found) co_return false;
  const auto intact = co_await check_batch(scanner);
  co_return intact.has_value();
}

// Returns batches of a source in the form in which this log stores them.
Task<OwnedBytes> SegmentRepair::fetch(const Source& source, Offset offset) {
  OwnedBytes fetched = co_await source(offset);
  if (!cipher_) co_return fetched;
  ByteView rest = fetched;
  for (auto batch = wire::BatchView::parse(rest); batch && batch->crc_is_valid(); batch = wire::BatchView::parse(rest))
    rest = rest.subspan(batch->size_bytes());
  auto stored = cipher_->encrypt(ByteView(fetched).first(fetched.size() - rest.size()), write_key_);
  if (!stored) co_return OwnedBytes{};
  co_return std::move(*stored);
}

Task<bool> SegmentRepair::file_has(std::uint64_t position, ByteView bytes) {
  OwnedBytes found(bytes.size());
  const auto count = co_await file_->read(position, found);
  co_return count.has_value() && *count == bytes.size() && std::ranges::equal(found, bytes);
}

// Returns the batch that the damaged one names in its header.  This also works if the source has compacted the
// neighbours of the batch differently.
Task<OwnedBytes> SegmentRepair::fetch_same_batch(const Source& source) {
  if (!claimed_offset_) co_return OwnedBytes{};
  OwnedBytes fetched = co_await fetch(source, std::max(*claimed_offset_, log_.log_start_offset));
  const auto batch = wire::BatchView::parse(fetched);
  if (!batch || !is_of_this_log(*batch)) co_return OwnedBytes{};
  const ByteView identity = batch->bytes().first(cipher_ ? kEncryptedIdentityBytes : kIdentityBytes);
  const bool is_same = co_await file_has(at_.position, identity);
  fetched.resize(is_same ? batch->size_bytes() : 0);
  co_return fetched;
}

// Returns all batches of the source between the intact batches around the damage, if they fill that space exactly.
Task<OwnedBytes> SegmentRepair::fetch_up_to_intact_batch(const Source& source) {
  OwnedBytes patch;
  OwnedBytes fetched;
  ByteView rest;
  for (Offset next = std::max(at_.offset, log_.log_start_offset); next < end_offset_;) {
    if (!wire::BatchView::parse(rest)) {
      fetched = co_await fetch(source, next);
      rest = fetched;
    }
    const auto batch = wire::BatchView::parse(rest);
    if (!batch || batch->last_offset() < next) co_return OwnedBytes{};
    if (end_offset_ <= batch->base_offset()) break;
    const std::uint64_t position = at_.position + patch.size();
    if (!is_of_this_log(*batch) || position + batch->size_bytes() > size_bytes_) co_return OwnedBytes{};
    const bool is_intact = co_await file_has_batch(position, batch->bytes());
    if (is_intact && !patch.empty()) co_return patch;
    if (patch.size() + batch->size_bytes() > patch_bytes_max_) co_return OwnedBytes{};
    patch.insert(patch.end(), batch->bytes().begin(), batch->bytes().end());
    rest = rest.subspan(batch->size_bytes());
    next = batch->end_offset();
  }
  if (at_.position + patch.size() != size_bytes_) patch.clear();
  co_return patch;
}

Task<Result<void>> SegmentRepair::overwrite(ByteView patch) {
  const auto change = co_await log_.changes.turn();
  const auto flush = co_await log_.flushes.turn();
  if (const auto usable = log_.usable(); !usable) co_return usable;
  if (!is_unchanged()) co_return Errc::segments_changed;
  const bool changes_nothing = co_await file_has(at_.position, patch);
  if (changes_nothing) co_return Errc::corrupt_batch;
  const std::span<const ByteView> parts(&patch, 1);
  const auto written = co_await file_->write(at_.position, parts);
  if (!written) co_return log_.failed(written.error());
  const auto synced = co_await file_->sync_data();
  if (!synced) co_return log_.failed(synced.error());
  log_.positions.clear();  // Some may come from damaged headers.
  patched_at_ = at_.position;
  repaired_bytes_ += patch.size();
  co_return ok();
}

}  // namespace muir::storage
