#pragma once

#include <memory>
#include <optional>
#include <string>

#include "storage/objects/chunk_key.h"
#include "storage/objects/disk_chunk_cache.h"
#include "storage/objects/segment_manifest.h"
#include "storage/objects/transfer_buffers.h"

namespace muir::storage {

// Reads the objects of one segment.  A block is the unit of caching: a run of whole chunks, or any
// range of a plain segment.  Immutable; any thread may use it.
class StoredSegment {
 public:
  static constexpr std::size_t kBlockBytes = 2 << 20;

  // Reads the manifest, and checks that it belongs to the segment.
  static StoreResult<std::shared_ptr<const StoredSegment>> open(ObjectStore& objects, const std::string& prefix,
                                                                const KeyPairRing& keys, const SegmentAddress& address);

  const Uuid& id() const { return id_; }
  const std::string& tenant() const { return tenant_; }
  const SegmentManifest& manifest() const { return manifest_; }
  std::size_t size_bytes() const { return manifest_.chunks.file_bytes; }
  std::size_t memory_bytes() const;

  std::size_t block_bytes() const;
  std::size_t size_of_block(std::size_t block) const;

  // Reads bytes of the `.log` object as they are stored.
  StoreResult<> read_stored(std::uint64_t position, MutableByteView into) const;
  StoreResult<std::shared_ptr<MemoryFile>> read_block(std::size_t block, TransferBuffers& buffers,
                                                      DiskChunkCache& disk) const;
  StoreResult<OwnedBytes> read_index(IndexPart part) const;

 private:
  static constexpr std::size_t kChunksPerBlockMax = 4096;

  explicit StoredSegment(ObjectStore& objects) : objects_(objects) {}
  StoreResult<> read_chunks(std::size_t first, MutableByteView into, TransferBuffers& buffers,
                            DiskChunkCache& disk) const;
  StoreResult<> read_through(DiskChunkCache& disk, std::uint64_t position, MutableByteView into) const;
  bool restore_chunk(MutableByteView stored, MutableByteView plain) const;

  ObjectStore& objects_;
  Uuid id_;
  std::string tenant_;
  std::string stem_;
  SegmentManifest manifest_;
  std::optional<ChunkKey> key_;
};

}  // namespace muir::storage
