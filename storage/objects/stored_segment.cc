#include "storage/objects/stored_segment.h"

#include <algorithm>

#include <fmt/format.h>
#include <zstd.h>

#include "storage/objects/object_names.h"
#include "wire/record/crc32c.h"

namespace muir::storage {

StoreResult<std::shared_ptr<const StoredSegment>> StoredSegment::open(ObjectStore& objects, const std::string& prefix,
                                                                      const KeyPairRing& keys,
                                                                      const SegmentAddress& address) {
  StoredSegment stored(objects);
  stored.id_ = address.segment.id;
  stored.tenant_ = address.tenant;
  stored.stem_ = object_stem(prefix, address.partition, address.segment);
  const auto text = objects.get(stored.stem_ + std::string(kManifestObjectSuffix), SegmentManifest::kBytesMax);
  if (!text) return text.error();
  auto manifest = SegmentManifest::parse(as_text(*text));
  if (!manifest) return manifest.error();
  if (std::int64_t{manifest->chunks.file_bytes} != address.segment.size_bytes ||
      (manifest->record && manifest->record->segment.id != address.segment.id)) {
    return damaged_object("the manifest has another size or id than the segment");
  }
  if (manifest->encryption) {
    auto key = keys.unwrap(*manifest->encryption);
    if (!key) return key.error();
    stored.key_ = std::move(*key);
  }
  manifest->record.reset();
  stored.manifest_ = std::move(*manifest);
  return std::make_shared<const StoredSegment>(std::move(stored));
}

std::size_t StoredSegment::memory_bytes() const {
  const std::size_t key_bytes = key_ ? manifest_.encryption->key.size() + 2 * key_->aad.size() : 0;
  return sizeof(*this) + stem_.size() + key_bytes + manifest_.chunks.stored_ends.capacity() * sizeof(std::uint32_t);
}

std::size_t StoredSegment::block_bytes() const {
  if (!manifest_.is_transformed()) return kBlockBytes;
  const std::size_t chunk_bytes = manifest_.chunks.chunk_bytes;
  return chunk_bytes * std::clamp<std::size_t>(kBlockBytes / chunk_bytes, 1, kChunksPerBlockMax);
}

std::size_t StoredSegment::size_of_block(std::size_t block) const {
  return std::min(block_bytes(), size_bytes() - block * block_bytes());
}

StoreResult<> StoredSegment::read_stored(std::uint64_t position, MutableByteView into) const {
  return objects_.read(stem_ + std::string(kLogObjectSuffix), position, into);
}

StoreResult<> StoredSegment::read_through(DiskChunkCache& disk, std::uint64_t position, MutableByteView into) const {
  if (disk.read({id_, position}, into)) return {};
  auto done = read_stored(position, into);
  if (done) disk.write({id_, position}, into);
  return done;
}

StoreResult<std::shared_ptr<MemoryFile>> StoredSegment::read_block(std::size_t block, TransferBuffers& buffers,
                                                                   DiskChunkCache& disk) const {
  auto buffer = buffers.take(size_of_block(block));
  const MutableByteView into = buffer->bytes().first(size_of_block(block));
  const std::size_t position = block * block_bytes();
  const auto done = manifest_.is_transformed()
                        ? read_chunks(position / manifest_.chunks.chunk_bytes, into, buffers, disk)
                        : read_through(disk, position, into);
  if (!done) return done.error();
  return buffer;
}

StoreResult<> StoredSegment::read_chunks(std::size_t first, MutableByteView into, TransferBuffers& buffers,
                                         DiskChunkCache& disk) const {
  const ChunkIndex& chunks = manifest_.chunks;
  const std::size_t end = first + (into.size() + chunks.chunk_bytes - 1) / chunks.chunk_bytes;
  const std::size_t size = chunks.stored_position(end) - chunks.stored_position(first);
  const auto scratch = buffers.take(std::max(size, into.size()));  // Buffers of equal size are reused more often.
  MutableByteView stored = scratch->bytes().first(size);
  if (auto done = read_through(disk, chunks.stored_position(first), stored); !done) return done;
  for (std::size_t chunk = first; chunk < end; ++chunk) {
    const std::size_t stored_bytes = chunks.stored_position(chunk + 1) - chunks.stored_position(chunk);
    const std::size_t plain_bytes = std::min<std::size_t>(chunks.chunk_bytes, into.size());
    if (!restore_chunk(stored.first(stored_bytes), into.first(plain_bytes))) {
      disk.erase(id_);
      return damaged_object(fmt::format("failed to decrypt or decompress chunk {}", chunk));
    }
    stored = stored.subspan(stored_bytes);
    into = into.subspan(plain_bytes);
  }
  return {};
}

bool StoredSegment::restore_chunk(MutableByteView stored, MutableByteView plain) const {
  if (!manifest_.is_compressed) return key_->decrypt(stored, plain);
  if (key_) {
    if (stored.size() < ChunkKey::kOverheadBytes || !key_->decrypt(stored, ChunkKey::body_of(stored))) return false;
    stored = ChunkKey::body_of(stored);
  }
  return ZSTD_decompress(plain.data(), plain.size(), stored.data(), stored.size()) == plain.size();
}

StoreResult<OwnedBytes> StoredSegment::read_index(IndexPart part) const {
  const IndexPlace& place = manifest_.place_of(part);
  OwnedBytes stored(place.size_bytes);
  if (!stored.empty()) {
    const auto done = objects_.read(stem_ + std::string(kIndexesObjectSuffix), place.position, stored);
    if (!done) return done.error();
  }
  if (place.crc && *place.crc != wire::crc32c(stored)) return damaged_object("an index has a wrong CRC");
  if (!key_ || stored.empty()) return stored;
  OwnedBytes plain(stored.size() - std::min(stored.size(), ChunkKey::kOverheadBytes));
  if (!key_->decrypt(stored, plain)) return damaged_object("failed to decrypt an index");
  return plain;
}

}  // namespace muir::storage
