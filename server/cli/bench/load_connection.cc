#include "server/cli/bench/load_connection.h"

#include <cstring>

#include <fmt/format.h>

#include "server/transport/errc.h"
#include "server/transport/request_frame.h"
#include "server/transport/response_reader.h"

namespace muir::server {
namespace {

constexpr std::size_t kSizeBytes = 4;

// Returns the size of the frame in `unread` with its size prefix, or that of the prefix while it is incomplete.
ClientResult<std::size_t> bytes_wanted(ByteView unread) {
  if (unread.size() < kSizeBytes) return kSizeBytes;
  const auto size = load_big_endian<std::int32_t>(unread.data());
  if (size < 0 || static_cast<std::size_t>(size) > ResponseReader::kResponseBytesMax) {
    return client_error(
        fmt::format("received a response of {} bytes: the maximum is {}", size, ResponseReader::kResponseBytesMax));
  }
  return kSizeBytes + static_cast<std::size_t>(size);
}

}  // namespace

ClientResult<> LoadConnection::flush() {
  while (!unsent_.empty()) {
    const iovec piece{const_cast<std::byte*>(unsent_.data()), unsent_.size()};
    const auto sent = transport_->try_write({&piece, 1});
    if (!sent && sent.error() == NetErrc::would_block) return {};
    if (!sent) return client_error("cannot send: " + sent.error().message());
    unsent_ = unsent_.subspan(*sent);
  }
  return {};
}

ClientResult<> LoadConnection::send_due(bool closed_loop) {
  for (;;) {
    const auto flushed = flush();
    if (!flushed) return flushed.error();
    const bool has_room = in_flight_.size() < static_cast<std::size_t>(in_flight_max_);
    if (!unsent_.empty() || !has_room || (!closed_loop && due_.empty())) return {};
    unsent_ = lane_->next_request(next_correlation_id_);
    if (unsent_.empty()) return {};
    ++next_correlation_id_;
    ++sent_requests_;
    const Instant due = closed_loop ? system_clock().now() : due_.front();
    if (!closed_loop) due_.pop_front();
    in_flight_.push_back(due);
  }
}

ClientResult<std::size_t> LoadConnection::read_into(MutableByteView into) {
  const auto received = transport_->try_read(into);
  may_have_more_ = received && *received == into.size();
  if (received) return *received;
  if (received.error() == NetErrc::would_block) return std::size_t{0};
  return client_error("no response: " + received.error().message());
}

// Returns whether it received any data.
ClientResult<bool> LoadConnection::read_more() {
  if (!may_have_more_) return false;
  if (part_size_ == 0) {
    const auto count = read_into(scratch_);
    if (!count) return count.error();
    unread_ = ByteView(scratch_).first(*count);
    return *count > 0;
  }
  const auto wanted = bytes_wanted(ByteView(part_).first(part_size_));
  if (!wanted) return wanted.error();
  if (part_.size() < *wanted) part_.resize(*wanted);
  const auto count = read_into(MutableByteView(part_).subspan(part_size_, *wanted - part_size_));
  if (!count) return count.error();
  part_size_ += *count;
  return *count > 0;
}

// Returns the next complete response, or nullopt if the socket has no more data.
ClientResult<std::optional<ByteView>> LoadConnection::next_frame() {
  for (;;) {
    const ByteView unread = part_size_ > 0 ? ByteView(part_).first(part_size_) : unread_;
    const auto wanted = bytes_wanted(unread);
    if (!wanted) return wanted.error();
    if (*wanted > kSizeBytes && unread.size() >= *wanted) {
      if (part_size_ == 0) unread_ = unread_.subspan(*wanted);
      part_size_ = 0;
      return std::optional(unread.subspan(kSizeBytes, *wanted - kSizeBytes));
    }
    if (part_size_ == 0 && !unread_.empty()) {
      part_.assign(unread_.begin(), unread_.end());
      part_size_ = unread_.size();
      unread_ = {};
    }
    const auto more = read_more();
    if (!more) return more.error();
    if (!*more) return std::optional<ByteView>();
  }
}

ClientResult<LoadConnection::Completed> LoadConnection::check_response(ByteView frame) {
  if (in_flight_.empty()) return client_error("received a response without a request");
  const auto body = read_response_header(frame, lane_->api_key(), lane_->version(), oldest_correlation_id_);
  if (!body) return client_error(body.error().message);
  ++oldest_correlation_id_;
  const auto progress = lane_->take_response(*body);
  if (!progress) return progress.error();
  const Instant due = in_flight_.front();
  in_flight_.pop_front();
  return Completed{due, *progress};
}

}  // namespace muir::server
