#pragma once

#include <optional>

#include "storage/objects/batch_window.h"
#include "storage/objects/segment_caches.h"
#include "storage/objects/segment_store.h"

namespace muir::storage {

// Finds and decrypts batches in one remote segment.  An index is only a hint, which the batches must confirm.
// Owner: one call of the SegmentStore, whose arguments outlive it.
class RemoteSegmentReader {
 public:
  RemoteSegmentReader(SegmentCaches& caches, TransferBuffers& buffers, SegmentCaches::Stored stored,
                      const RemoteSegment& segment, const RemoteRange& range, std::size_t read_bytes);

  // Starts at `start` if the place of the range's first offset is known.
  StoreResult<RemoteBatches> read(const std::optional<BatchPlace>& start, std::size_t bytes_max,
                                  bool wants_aborted_bound);
  StoreResult<std::optional<RemoteTimestamp>> find(std::int64_t timestamp, wire::DecompressionLimits limits);

  // Returns the end of the batches that read() has returned.
  const BatchPlace& place() const { return window_.place(); }

 private:
  using Found = StoreResult<std::optional<BatchHeader>>;

  StoreResult<> move_before(Offset offset);
  Found scan_to(Offset offset);
  Found seek(Offset offset);
  Found seek_time(std::int64_t timestamp);
  StoreResult<FileSlice> collect(const BatchHeader& first, std::size_t bytes_max);
  StoreResult<ByteView> decrypt(MutableByteView batches) const;
  StoreResult<Offset> aborted_bound(std::size_t position);

  SegmentCaches& caches_;
  SegmentCaches::Stored stored_;
  const RemoteSegment& segment_;
  const RemoteRange& range_;
  BatchWindow window_;
};

}  // namespace muir::storage
