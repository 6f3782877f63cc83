#pragma once

#include <cstddef>

#include "server/net/buffer.h"
#include "server/net/request_memory.h"
#include "server/transport/transport.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

class HttpSession;

// One received request: the bytes after its four-byte size, and the memory that holds them.
struct Frame {
  BufferRef memory;
  ByteView bytes;
  RequestMemory::Lease lease;
};

// Splits the bytes of a connection into frames.  One read can return many frames.  A frame is copied only if it begins
// at the very end of a chunk.  A large frame gets its own mapping of its declared size, after the size was checked
// against `frame_bytes_max`; memory is used and charged only as bytes arrive.  After a large frame the reader expects
// more of the same size, and reads those that have arrived directly to their final place.  An idle connection holds no
// buffer.
// Owner: a Connection.
class FrameReader {
 public:
  FrameReader(Transport& transport, BufferPool& pool, RequestMemory& budget, RequestMemory::AccountRef account,
              std::size_t frame_bytes_max)
      : transport_(transport),
        pool_(pool),
        budget_(budget),
        account_(std::move(account)),
        frame_bytes_max_(frame_bytes_max) {}

  // Returns the next frame.  NetErrc::frame_size_invalid and frame_unmappable are caused by the peer's request, all
  // other errors by the transport.
  Task<Result<Frame>> next();

  // Releases the memory and returns true if no received byte is left.  The following next() then waits for the
  // transport.  A caller can wait for the transport itself, which needs less memory than next(), and call heard()
  // afterwards.
  bool rest();
  void heard() { is_news_ = true; }

  // Returns whether a complete frame has arrived: next() does not wait then.
  bool has_frame() const;

  // Returns how many bytes of the next, incomplete frame have arrived.
  std::size_t pending() const { return end_ - begin_; }

  // Returns the received bytes that next() has not returned yet.
  ByteView unread() const { return pending() > 0 ? ByteView(memory_.data() + begin_, pending()) : ByteView(); }

  // Begins with bytes that an earlier process has received.  Call it before next().  Fails with frame_unmappable.
  Result<> restore(ByteView unread);

  // Returns whether reading is paused because memory is short.  The peer is not slow in that case.
  bool waits_for_memory() const { return waiting_ != nullptr; }

  // A number that increases with each frame, and after each wait for memory.
  std::uint64_t turns() const { return turns_; }

  // Call it after the transport was closed: next() fails, even if it waits for memory that others hold for a long time.
  void close();

  // Set the size limit and the memory account of the next frames.  Both change when the client authenticates.
  void set_frame_bytes_max(std::size_t bytes) { frame_bytes_max_ = bytes; }
  void set_account(std::string_view name) { account_ = budget_.account_of(name); }

  // With this, next() fails with frame_size_invalid if the first bytes are those of an HTTP method.
  void look_for_http() { looks_for_http_ = true; }
  bool has_found_http() const;

  // From now on `http`, which outlives the reader, decides where a frame ends.  Frames have no views then.
  void use_http(HttpSession& http) { http_ = &http; }

  // The last declared frame size, for the log line about an invalid size.
  std::int32_t declared_size() const { return declared_size_; }

 private:
  static constexpr std::size_t kSizeBytes = 4;

  Result<bool> measure();
  std::size_t planned_bytes() const;
  Result<> make_room(std::size_t bytes);
  std::size_t read_limit(std::size_t planned) const;
  Task<Result<>> read_more();
  Task<Result<>> wait_for_memory();

  Transport& transport_;
  BufferPool& pool_;
  RequestMemory& budget_;
  RequestMemory::AccountRef account_;
  RequestMemory::Lease lease_;              // For the bytes that belong to no complete frame yet.
  RequestMemory::Wait* waiting_ = nullptr;  // Null unless the reader waits for memory.
  std::uint64_t turns_ = 1;
  HttpSession* http_ = nullptr;
  std::size_t frame_bytes_max_;
  BufferRef memory_;
  std::size_t begin_ = 0;  // Bytes [begin_, end_) of memory_ have arrived and belong to no frame yet.
  std::size_t end_ = 0;
  std::size_t wanted_ = kSizeBytes;  // The size of the frame being read, including its size field.
  std::size_t expected_ = 0;         // The last frame's size, with its size field, if large frames are read one by one.
  std::int32_t declared_size_ = 0;
  bool has_read_all_ = false;  // The last read returned less than it had room for: another read would return nothing.
  bool is_news_ = false;       // The transport is known to be readable.
  bool is_closed_ = false;
  bool looks_for_http_ = false;
};

}  // namespace muir::server
