#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <boost/intrusive/slist.hpp>

#include "server/request/request_context.h"
#include "server/transport/transport.h"
#include "wire/base/pooled.h"
#include "wire/base/result.h"

namespace muir::server {

// The responses that are ready, and how much of them the peer has received.  One system call sends many responses,
// with copies of their small slices.  Large slices go by sendfile.  Uses no memory while it is empty.
// Owner: a ResponseQueue.
class Outbox {
 public:
  Outbox() = default;
  Outbox(const Outbox&) = delete;
  Outbox& operator=(const Outbox&) = delete;
  ~Outbox() { clear(); }

  void push(EncodedResponse answer);

  bool is_empty() const { return answers_.empty(); }

  // Returns the bytes sent since a response was last added to the empty outbox.
  std::uint64_t bytes_sent() const { return bytes_sent_; }

  // Returns the memory used by the responses in the outbox.  Slices of files use none.
  std::size_t memory_bytes() const { return memory_bytes_; }

  // The maximum to send in one piece: see YieldToLoop.  Each system call counts as kCallBytes more, because a response
  // can have thousands of small slices.
  static constexpr std::size_t kPieceBytes = 64 << 10;
  static constexpr std::size_t kCallBytes = 2 << 10;

  // Up to this size, copying a slice costs less than the additional system calls and TLS records.
  static constexpr std::size_t kCopiedSliceBytesMax = 32 << 10;

  // Returns the cost of sending since then, in bytes.
  std::uint64_t work_done() const { return work_done_; }

  // Sends what the transport accepts now, at most one piece.  Returns how many responses are completely sent.  If some
  // are left, continue with the next piece if was_interrupted(); otherwise read unread_range() first; if there is none,
  // wait until the transport is writable.  Fails with the transport's error.
  Result<std::size_t> send(Transport& transport);
  bool was_interrupted() const { return was_interrupted_; }

  // Returns the part of a file that must be read into memory before more is sent (ADR 020).  Call range_was_read()
  // afterwards.
  std::optional<storage::FileSlice> unread_range() const;
  void range_was_read();

  // Removes all responses.  Returns how many there were.
  std::size_t clear();

 private:
  static constexpr std::size_t kSizeBytes = 4;

  class Parts;

  struct Outgoing : Pooled, boost::intrusive::slist_base_hook<> {
    explicit Outgoing(EncodedResponse a) : answer(std::move(a)) {}

    std::array<std::byte, kSizeBytes> size;
    EncodedResponse answer;

    std::size_t memory_bytes() const { return kSizeBytes + answer.writer.bytes().size(); }
    std::size_t memory_until(std::size_t external) const;
    bool has_external(std::size_t external) const { return external < answer.writer.externals().size(); }
    const storage::FileSlice& slice(std::size_t external) const;
  };

  // The position in a response: its size and memory are one sequence of bytes, with slices in between.
  struct Cursor {
    std::size_t memory = 0;
    std::size_t external = 0;  // The next slice.
    std::uint64_t slice = 0;   // The bytes of the slice that are sent.
    std::uint64_t read = 0;    // The bytes of the slice that are known to be in memory.
    bool needs_read = false;   // See unread_range().
  };

  static bool gather(const Outgoing& outgoing, Cursor at, Parts& parts);
  Result<std::size_t> send_once(Transport& transport);
  std::size_t advance(std::size_t bytes);
  void drop_first();

  using Queue = boost::intrusive::slist<Outgoing, boost::intrusive::cache_last<true>,
                                        boost::intrusive::constant_time_size<false>>;
  Queue answers_;
  Cursor cursor_;  // The position in the first response.
  std::uint64_t bytes_sent_ = 0;
  std::uint64_t work_done_ = 0;
  std::size_t memory_bytes_ = 0;
  bool was_interrupted_ = false;
  bool is_corked_ = false;  // The small parts between the large slices of a response share packets with them.
};

}  // namespace muir::server
