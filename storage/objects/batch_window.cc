#include "storage/objects/batch_window.h"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "storage/log/batches/old_message_header.h"
#include "storage/log/batches/unprotected_fields.h"
#include "wire/record/crc32c.h"
#include "wire/record/legacy_batch.h"

namespace muir::storage {

BatchWindow::BatchWindow(const RemoteSegment& segment, TransferBuffers& buffers, Read read, std::size_t read_bytes,
                         std::size_t read_bytes_max)
    : segment_(segment),
      file_bytes_(static_cast<std::size_t>(segment.size_bytes)),
      buffers_(buffers),
      read_(std::move(read)),
      read_bytes_(read_bytes),
      read_bytes_max_(std::max(read_bytes, read_bytes_max)),
      place_{0, segment.start_offset} {}

StoreResult<BatchWindow::Batch> BatchWindow::peek() {
  const auto start = hold(wire::kBatchHeaderBytes);
  if (!start) return start.error();
  const auto frame = wire::BatchFrame::read(*start, file_bytes_ - place_.position);
  if (!frame) return damage("length or format");
  if (frame->size_bytes > std::max(kTrustedBatchBytes, buffered().size())) {
    if (const auto checked = check_large_batch(*start, *frame); !checked) return checked.error();
  }
  const auto bytes = hold(frame->size_bytes);
  if (!bytes) return bytes.error();
  return verify(*bytes, *frame);
}

std::optional<BatchWindow::Batch> BatchWindow::peek_buffered() {
  const MutableByteView bytes = buffered();
  const auto frame = wire::BatchFrame::read(bytes, bytes.size());
  if (!frame || with_next_frame(frame->size_bytes) > bytes.size()) return std::nullopt;
  const auto batch = verify(bytes, *frame);
  if (!batch) return std::nullopt;
  return *batch;
}

void BatchWindow::pass(const BatchHeader& header) {
  place_ = {place_.position + header.size_bytes, header.last_offset() + 1, header.leader_epoch};
}

bool BatchWindow::pass_damaged(Offset offset) {
  const ByteView bytes = buffered();
  const auto frame = wire::BatchFrame::read(bytes, bytes.size());
  if (!frame) return false;
  const auto next = wire::BatchFrame::read(bytes.subspan(frame->size_bytes));
  if (!next || next->offset <= place_.previous_end || next->offset > offset) return false;
  place_.position += frame->size_bytes;
  return true;
}

StoreResult<MutableByteView> BatchWindow::hold(std::size_t size_bytes) {
  const std::size_t needed = with_next_frame(size_bytes);
  if (buffered().size() < needed) {
    const std::size_t wanted = std::max(needed, with_next_frame(read_bytes_));
    auto filled = refill(wanted);
    read_bytes_ = std::min(2 * read_bytes_, read_bytes_max_);
    if (!filled && filled.error().kind == StoreError::Kind::damaged && needed < wanted) {
      read_bytes_ = 0;  // The damage may be behind the needed bytes.
      filled = refill(needed);
    }
    if (!filled) return filled.error();
  }
  return buffered().first(needed);
}

std::size_t BatchWindow::with_next_frame(std::size_t size_bytes) const {
  return is_at_end() ? 0 : std::min(size_bytes + wire::kBatchFrameBytes, file_bytes_ - place_.position);
}

MutableByteView BatchWindow::buffered() const {
  if (place_.position < begin_ || place_.position >= end_) return {};
  return buffer_->bytes().subspan(place_.position - begin_, end_ - place_.position);
}

StoreResult<> BatchWindow::refill(std::size_t size_bytes) {
  const ByteView kept = buffered();
  auto target = buffer_ && buffer_->bytes().size() >= size_bytes ? buffer_ : buffers_.take(size_bytes);
  if (!kept.empty()) std::memmove(target->bytes().data(), kept.data(), kept.size());
  buffer_ = std::move(target);
  begin_ = place_.position;
  end_ = begin_ + kept.size();
  auto done = read_(end_, buffer_->bytes().subspan(kept.size(), size_bytes - kept.size()));
  if (done) end_ = begin_ + size_bytes;
  return done;
}

StoreResult<> BatchWindow::check_large_batch(ByteView start, const wire::BatchFrame& frame) {
  const std::size_t crc_at = frame.is_v2() ? wire::kBatchFrameBytes : wire::kLogOverhead;
  const auto scratch = buffers_.take(kTrustedBatchBytes / 4);
  std::uint32_t crc = 0;
  for (std::size_t at = crc_at + sizeof(crc); at < frame.size_bytes; at += scratch->bytes().size()) {
    const MutableByteView piece = scratch->bytes().first(std::min(scratch->bytes().size(), frame.size_bytes - at));
    if (auto done = read_(place_.position + at, piece); !done) return done;
    crc = frame.is_v2() ? wire::crc32c(piece, crc) : wire::legacy_crc(piece, crc);
  }
  if (crc != load_big_endian<std::uint32_t>(start.data() + crc_at)) return damage("CRC");
  return {};
}

StoreResult<BatchWindow::Batch> BatchWindow::verify(MutableByteView bytes, const wire::BatchFrame& frame) const {
  BatchHeader header;
  if (frame.is_v2()) {
    const auto batch = wire::BatchView::parse(bytes);
    if (!batch || !batch->crc_is_valid()) return damage("CRC");
    header = BatchHeader::of(*batch);
  } else {
    const auto message = wire::LegacyBatchView::parse(bytes);
    if (!message || !message->crc_is_valid()) return damage("CRC");
    header = header_of_old_message(bytes, frame);
  }
  const Offset last = header.last_offset();
  if (header.base_offset < place_.previous_end || last < header.base_offset || last > segment_.last_offset)
    return damage("offset");
  const ByteView following = bytes.subspan(frame.size_bytes);
  if (header.base_offset != place_.previous_end) {
    // The CRC does not cover the offset.  Compaction leaves gaps too, but no overlap with the next batch.
    const auto next = wire::BatchFrame::read(following);
    if (next && next->offset <= last) return damage("offset");
  }
  if (has_wrong_epoch(header, following)) return damage("leader epoch");
  return Batch{header, bytes.first(frame.size_bytes)};
}

bool BatchWindow::has_wrong_epoch(const BatchHeader& header, ByteView following) const {
  const auto after = std::ranges::upper_bound(segment_.epochs, header.last_offset(), {}, &EpochEntry::start_offset);
  if (after == segment_.epochs.begin()) return false;
  const Epoch stored = std::prev(after)->epoch;
  if (header.leader_epoch == stored) return false;
  SurroundingEpochs around{place_.previous_epoch.value_or(stored), stored, stored};
  if (const auto next = wire::BatchFrame::read(following); next && next->is_v2()) {
    around.next = Epoch{load_big_endian<std::int32_t>(following.data() + wire::kLogOverhead)};
  }
  return around.contradict(header.leader_epoch);
}

StoreError BatchWindow::damage(std::string_view field) const {
  return {StoreError::Kind::damaged, fmt::format("the batch at position {} has a wrong {}", place_.position, field),
          place_.previous_end.value};
}

}  // namespace muir::storage
