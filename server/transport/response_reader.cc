#include "server/transport/response_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "server/transport/errc.h"

namespace muir::server {

// Adds received bytes to the response.  Keeps those that belong to the next one.
Result<> ResponseReader::take(ByteView received) {
  if (size_bytes_ < kSizeBytes) {
    const std::size_t count = std::min(kSizeBytes - size_bytes_, received.size());
    std::memcpy(size_.data() + size_bytes_, received.data(), count);
    size_bytes_ += count;
    received = received.subspan(count);
    if (size_bytes_ < kSizeBytes) return ok();
    const auto size = load_big_endian<std::int32_t>(size_.data());
    if (size < 0 || (static_cast<std::size_t>(size) > kResponseBytesMax && !accepts_any_size_))
      return NetErrc::frame_size_invalid;
    frame_ = ResponseFrame(static_cast<std::size_t>(size));
  }
  std::size_t count = std::min(frame_.size() - frame_bytes_, received.size());
  if (count > 0) std::memcpy(frame_.bytes().data() + frame_bytes_, received.data(), count);
  frame_bytes_ += count;
  rest_.assign(received.begin() + static_cast<std::ptrdiff_t>(count), received.end());
  return ok();
}

Result<std::size_t> ResponseReader::read(Transport& transport, MutableByteView scratch) {
  const bool is_large = size_bytes_ == kSizeBytes && frame_.size() - frame_bytes_ >= scratch.size();
  const MutableByteView into = is_large ? frame_.bytes().subspan(frame_bytes_) : scratch;
  auto count = transport.try_read(into);
  if (!count) return count;
  has_read_all_ = *count < into.size();
  if (is_large) {
    frame_bytes_ += *count;
  } else if (const auto taken = take(ByteView(scratch).first(*count)); !taken) {
    return taken.error();
  }
  return count;
}

Result<std::optional<ResponseFrame>> ResponseReader::next(Transport& transport, MutableByteView scratch) {
  if (!rest_.empty()) {
    const auto taken = take(std::exchange(rest_, {}));
    if (!taken) return taken.error();
  }
  while (!is_complete()) {
    if (std::exchange(has_read_all_, false)) return std::optional<ResponseFrame>();
    const auto count = read(transport, scratch);
    if (!count && count.error() == NetErrc::would_block) return std::optional<ResponseFrame>();
    if (!count) return count.error();
  }
  size_bytes_ = frame_bytes_ = 0;
  return std::optional(std::exchange(frame_, {}));
}

}  // namespace muir::server
