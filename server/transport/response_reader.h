#pragma once

#include <array>
#include <cstddef>
#include <optional>

#include "server/transport/transport.h"
#include "wire/base/bytes.h"
#include "wire/base/growing_bytes.h"
#include "wire/base/result.h"

namespace muir::server {

// One response: the bytes after its four-byte size.  Views of them stay valid when this object is moved.
class ResponseFrame {
 public:
  ResponseFrame() = default;
  explicit ResponseFrame(std::size_t size) : size_(size) {
    if (size > 0) memory_.grow_to(size);
  }
  std::size_t size() const { return size_; }
  ByteView bytes() const { return {memory_.data(), size_}; }
  MutableByteView bytes() { return {memory_.data(), size_}; }

 private:
  GrowingBytes memory_;
  std::size_t size_ = 0;
};

// Splits the bytes that a node sends into responses.  Large responses are read directly to their place.
// Owner: a NodeConnection.
class ResponseReader {
 public:
  static constexpr std::size_t kResponseBytesMax = std::size_t{128} * 1024 * 1024;

  // Returns the next response, or nothing if more bytes must arrive first; the caller then waits for the transport.
  // `scratch` is memory that is free during the call.  Fails with NetErrc::frame_size_invalid, or as the transport.
  Result<std::optional<ResponseFrame>> next(Transport& transport, MutableByteView scratch);

  // Returns how much of the next response has arrived.
  std::size_t arrived_bytes() const { return size_bytes_ + frame_bytes_; }

  // Lifts kResponseBytesMax for good.
  void accept_any_size() { accepts_any_size_ = true; }

 private:
  static constexpr std::size_t kSizeBytes = 4;

  bool is_complete() const { return size_bytes_ == kSizeBytes && frame_bytes_ == frame_.size(); }
  Result<std::size_t> read(Transport& transport, MutableByteView scratch);
  Result<> take(ByteView received);

  std::array<std::byte, kSizeBytes> size_{};
  std::size_t size_bytes_ = 0;  // How many of them have arrived.
  ResponseFrame frame_;
  std::size_t frame_bytes_ = 0;
  OwnedBytes rest_;            // Received after the last response.
  bool has_read_all_ = false;  // The last read returned less than it had room for: another read would return nothing.
  bool accepts_any_size_ = false;
};

}  // namespace muir::server
