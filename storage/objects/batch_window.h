#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "storage/log/batches/batch_header.h"
#include "storage/objects/transfer_buffers.h"
#include "storage/stores/object_store.h"
#include "storage/tiering/remote_segment.h"

namespace muir::storage {

// The start of a batch in a segment.
struct BatchPlace {
  std::size_t position = 0;
  Offset previous_end;  // No offset from here on is lower.
  std::optional<Epoch> previous_epoch;
};

// Walks over the batches of a local or remote segment through one buffer, and verifies their CRC, offsets and leader
// epoch.  Views are valid until a call needs bytes outside the buffer.  Owner: one call of the SegmentStore.
class BatchWindow {
 public:
  using Read = std::function<StoreResult<>(std::size_t position, MutableByteView into)>;
  struct Batch {
    BatchHeader header;
    MutableByteView bytes;
  };

  // The first read has `read_bytes`.  The size doubles up to `read_bytes_max`.
  BatchWindow(const RemoteSegment& segment, TransferBuffers& buffers, Read read, std::size_t read_bytes,
              std::size_t read_bytes_max);

  const BatchPlace& place() const { return place_; }
  void move_to(const BatchPlace& place) { place_ = place; }
  bool is_at_end() const { return place_.position >= file_bytes_; }

  // Returns the batch at place().  Fails with `damaged`, or as the read.
  StoreResult<Batch> peek();
  // Returns that batch if it is intact and needs no read.
  std::optional<Batch> peek_buffered();
  void pass(const BatchHeader& header);
  // Moves over a damaged batch if the next one begins at or before `offset`.
  bool pass_damaged(Offset offset);

  // Returns `size_bytes` from place() on, and the frame of one more batch, or fewer at the end of the segment.
  StoreResult<MutableByteView> hold(std::size_t size_bytes);
  const std::shared_ptr<MemoryFile>& buffer() const { return buffer_; }

 private:
  // A larger batch gets memory only after its CRC has confirmed its length.
  static constexpr std::size_t kTrustedBatchBytes = 16 << 20;

  std::size_t with_next_frame(std::size_t size_bytes) const;
  MutableByteView buffered() const;
  StoreResult<> refill(std::size_t size_bytes);
  StoreResult<> check_large_batch(ByteView start, const wire::BatchFrame& frame);
  StoreResult<Batch> verify(MutableByteView bytes, const wire::BatchFrame& frame) const;
  bool has_wrong_epoch(const BatchHeader& header, ByteView following) const;
  StoreError damage(std::string_view field) const;

  const RemoteSegment& segment_;
  const std::size_t file_bytes_;
  TransferBuffers& buffers_;
  Read read_;
  std::size_t read_bytes_;
  std::size_t read_bytes_max_;
  BatchPlace place_;
  std::shared_ptr<MemoryFile> buffer_;  // Has the bytes [begin_, end_) of the segment.
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace muir::storage
