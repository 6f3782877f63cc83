#pragma once

#include <memory>
#include <span>
#include <vector>

#include "storage/objects/batch_window.h"
#include "storage/objects/fair_cache.h"
#include "storage/objects/read_ahead_threads.h"
#include "storage/objects/stored_segment.h"

namespace muir::storage {

// The manifests, indexes and blocks of remote segments in memory, and their read-ahead.  Any thread may use it.
class SegmentCaches {
 public:
  using Stored = std::shared_ptr<const StoredSegment>;

  // The arguments outlive it.
  SegmentCaches(ObjectStore& objects, const ObjectSettings& settings, const KeyPairRing& keys,
                TransferBuffers& buffers);

  StoreResult<Stored> open(const SegmentAddress& address);
  // Returns the offset or time index.  A lost one is empty, since a scan can replace it.
  StoreResult<std::shared_ptr<const OwnedBytes>> index(const Stored& stored, IndexPart part,
                                                       FairCache::OnMiss on_miss = FairCache::OnMiss::load);
  StoreResult<std::shared_ptr<const std::vector<AbortedTxn>>> aborted(const Stored& stored,
                                                                      const RemoteSegment& segment);
  // Returns a function for one thread that reads the original bytes of the segment.
  BatchWindow::Read reader_of(const Stored& stored);

  // Starts to load the blocks that overlap [begin, end), as far as the cache has room.
  void read_ahead(const Stored& stored, std::size_t begin, std::size_t end);
  // Starts to load the manifest and the first `bytes` of a segment, and optionally its indexes for read_committed.
  void open_ahead(const SegmentAddress& current, const RemoteSegment& next, std::size_t bytes, bool with_indexes);
  // Releases the blocks that a reader has finished by moving from `begin` to `end`.
  void release(const StoredSegment& stored, std::size_t begin, std::size_t end);
  void erase(const Uuid& segment);

 private:
  StoreResult<FairCache::Loaded> load_manifest(const SegmentAddress& address);
  StoreResult<FairCache::Loaded> load_block(const StoredSegment& stored, std::size_t block);
  void load_indexes_ahead(const Stored& stored, const RemoteSegment& segment);

  ObjectStore& objects_;
  const ObjectSettings& settings_;
  const KeyPairRing& keys_;
  TransferBuffers& buffers_;
  FairCache manifests_;  // With the aborted transactions.  Each read needs these, so large indexes must not evict them.
  FairCache indexes_;
  FairCache blocks_;
  DiskChunkCache disk_;
  ReadAheadThreads threads_;  // Last, because its jobs use the other members.
};

}  // namespace muir::storage
