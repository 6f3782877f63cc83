#include "server/net/frame_reader.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "server/request/http_session.h"
#include "server/runtime/yield_to_loop.h"
#include "server/transport/errc.h"

namespace muir::server {
namespace {

// After a frame of this size, a read stops at the end of the frame.  One more read costs less than moving the beginning
// of the next frame to memory that has room for it.
constexpr std::size_t kReadAloneBytes = 16 * 1024;

// A larger frame is read in pieces: see YieldToLoop.
constexpr std::size_t kReadAtOnceFrameBytes = BufferPool::kChunkBytes;
constexpr std::size_t kPieceBytes = 128 * 1024;

// One read takes several large frames if they have arrived, up to this size.  More than kPieceBytes count as a piece.
constexpr std::size_t kReadAheadBytes = 384 * 1024;

// The maximum size of one read while memory is short.  Each connection can exceed the memory limit by this much.
constexpr std::size_t kReadBytesWhenShort = 16 * 1024;

}  // namespace

bool FrameReader::has_found_http() const {
  constexpr std::string_view kMethods[] = {"GET ", "POST", "PUT ", "DELE", "HEAD", "OPTI", "PATC"};
  return looks_for_http_ && http_ == nullptr &&
         std::ranges::count(kMethods, as_text(unread()).substr(0, kSizeBytes)) > 0;
}

// Returns whether a complete frame has arrived.  Reads the frame's size as soon as four bytes have arrived.
Result<bool> FrameReader::measure() {
  if (http_ != nullptr) {
    const std::size_t size = http_->receive(unread(), frame_bytes_max_);
    wanted_ = size > 0 ? size : std::bit_ceil(pending() + 1);
    return size > 0;
  }
  wanted_ = kSizeBytes;
  if (pending() < kSizeBytes) return false;
  declared_size_ = load_big_endian<std::int32_t>(memory_.data() + begin_);
  if (declared_size_ < 0 || static_cast<std::size_t>(declared_size_) > frame_bytes_max_ || has_found_http()) {
    return NetErrc::frame_size_invalid;
  }
  looks_for_http_ = false;
  wanted_ = kSizeBytes + static_cast<std::size_t>(declared_size_);
  return pending() >= wanted_;
}

bool FrameReader::has_frame() const {
  if (pending() < kSizeBytes) return false;
  const auto size = load_big_endian<std::int32_t>(memory_.data() + begin_);
  return size >= 0 && pending() - kSizeBytes >= static_cast<std::size_t>(size);
}

// Returns how many bytes from begin_ on the next read should complete: one frame, or as many large frames as have begun
// to arrive.  Memory is never reserved for more, because a frame that waits keeps all of it in use.
std::size_t FrameReader::planned_bytes() const {
  const std::size_t frame = std::max(wanted_, expected_);
  if (frame <= kReadAloneBytes || 2 * frame > kReadAheadBytes || !budget_.has_plenty()) return frame;
  const std::size_t begun = (pending() + transport_.available() + frame - 1) / frame;
  return frame * std::clamp<std::size_t>(begun, 1, kReadAheadBytes / frame);
}

// Makes sure that the rest of the frame fits after end_.  New memory has room for `bytes`.
Result<> FrameReader::make_room(std::size_t bytes) {
  if (memory_ && memory_.capacity() - begin_ >= wanted_ && end_ < memory_.capacity()) return ok();
  BufferRef larger = bytes <= BufferPool::kChunkBytes ? pool_.chunk() : pool_.mapping(bytes);
  if (!larger) return NetErrc::frame_unmappable;
  if (pending() > 0) std::memcpy(larger.data(), memory_.data() + begin_, pending());
  end_ = pending();
  begin_ = 0;
  memory_ = std::move(larger);
  return ok();
}

// Returns where to stop reading.  A read stops at the end of a large frame, so that the next frame begins in its own
// memory and is never moved.
std::size_t FrameReader::read_limit(std::size_t planned) const {
  const std::size_t frame = std::max(wanted_, expected_);
  std::size_t size = memory_.capacity() - begin_;
  if (frame > kReadAloneBytes && size >= frame) size = std::min(planned, size / frame * frame);
  // Less than half of the memory is in use, so as much again fits.  A frame that has begun takes no more at once.
  const auto fits = std::clamp(static_cast<std::size_t>(budget_.used()), BufferPool::kChunkBytes, kPieceBytes);
  std::size_t piece = pending() > 0 ? fits : kPieceBytes;
  if (planned > frame) piece = kReadAheadBytes;
  return std::min(begin_ + size, end_ + (budget_.has_plenty() ? piece : kReadBytesWhenShort));
}

Result<> FrameReader::restore(ByteView unread) {
  if (unread.empty()) return ok();
  const auto room = make_room(unread.size());
  if (!room) return room;
  std::memcpy(memory_.data(), unread.data(), unread.size());
  end_ = unread.size();
  budget_.charge(lease_, account_, static_cast<std::int64_t>(unread.size()));
  return ok();
}

bool FrameReader::rest() {
  if (pending() > 0) return false;
  memory_ = {};
  begin_ = end_ = 0;
  return true;
}

Task<Result<>> FrameReader::read_more() {
  if (rest()) has_read_all_ = !is_news_;
  is_news_ = false;
  for (;;) {
    if (has_read_all_) {
      const CpuAccountPtr payer(CpuAccount::current());
      auto readable = co_await transport_.wait_readable();
      CpuAccount::enter(payer);
      if (!readable) co_return readable.error();
    }
    std::size_t planned = planned_bytes();
    if (wanted_ > kReadAtOnceFrameBytes || planned > kPieceBytes) {
      co_await YieldToLoop();
      if (is_closed_) co_return NetErrc::closed_by_us;
      planned = planned_bytes();
    }
    // No co_await between this check and the read: the next connection must see the memory that this one uses.
    if (!budget_.admits(lease_, account_)) {
      const auto admitted = co_await wait_for_memory();
      if (!admitted) co_return admitted.error();
      planned = planned_bytes();
    }
    const auto room = make_room(planned);
    if (!room) co_return room.error();
    const std::size_t space = read_limit(planned) - end_;
    const auto count = transport_.try_read({memory_.data() + end_, space});
    has_read_all_ = !count || *count < space;
    if (count) {
      end_ += *count;
      memory_.note_written(end_);
      budget_.charge(lease_, account_, static_cast<std::int64_t>(*count));
      co_return ok();
    }
    if (count.error() != NetErrc::would_block) co_return count.error();
  }
}

// Waits until memory is released.  The connection is not read meanwhile, so the peer's writes block.
Task<Result<>> FrameReader::wait_for_memory() {
  if (is_closed_) co_return NetErrc::closed_by_us;
  RequestMemory::Wait admitted(budget_, lease_, account_);
  waiting_ = &admitted;
  const bool is_admitted = co_await admitted;
  waiting_ = nullptr;
  ++turns_;
  if (!is_admitted) co_return NetErrc::closed_by_us;
  co_return ok();
}

void FrameReader::close() {
  is_closed_ = true;
  if (waiting_ != nullptr) waiting_->cancel();
}

Task<Result<Frame>> FrameReader::next() {
  for (;;) {
    const auto whole = measure();
    if (!whole) co_return whole.error();
    if (*whole) {
      Frame frame{memory_,
                  http_ == nullptr ? ByteView(memory_.data() + begin_ + kSizeBytes, wanted_ - kSizeBytes) : ByteView(),
                  lease_.split(static_cast<std::int64_t>(wanted_))};
      begin_ += wanted_;
      expected_ = wanted_ > kReadAloneBytes && budget_.has_plenty() ? wanted_ : 0;
      wanted_ = kSizeBytes;
      ++turns_;
      co_return frame;
    }
    const auto more = co_await read_more();
    if (!more) co_return more.error();
  }
}

}  // namespace muir::server
