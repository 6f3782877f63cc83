#include "storage/objects/segment_upload.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/format.h>
#include <zstd.h>

#include "storage/encryption/encrypted_batch.h"
#include "storage/objects/batch_window.h"
#include "storage/objects/object_names.h"
#include "wire/record/crc32c.h"

namespace muir::storage {
namespace {

constexpr std::size_t kUploadPieceBytes = 512 << 10;  // Stays in the CPU's cache between the read and the write.
constexpr int kChunkCompressionLevel = 1;

StoreResult<> read_local(const FileSlice& slice, std::size_t position, MutableByteView into) {
  if (into.empty()) return {};
  const auto count = slice.file->read(slice.position + position, into).get();
  if (!count)
    return StoreError{StoreError::Kind::unavailable, "failed to read the local segment: " + count.error().message()};
  if (*count < into.size())
    return StoreError{StoreError::Kind::unavailable, "a file of the local segment was truncated"};
  return {};
}

std::size_t size_of_slice(const FileSlice& slice) { return slice.file ? slice.size_bytes : 0; }

// Produces the bytes of the `.log` object, and fills in the manifest's chunk index.
class LogObjectSource {
 public:
  LogObjectSource(const SegmentUpload& upload, TransferBuffers& buffers, const std::optional<ChunkKey>& key,
                  SegmentManifest& manifest)
      : upload_(upload),
        buffers_(buffers),
        key_(key),
        manifest_(manifest),
        window_(
            manifest.record->segment, buffers,
            [&upload](std::size_t position, MutableByteView into) { return read_local(upload.log, position, into); },
            kUploadPieceBytes, kUploadPieceBytes) {}

  bool begins_compressed() {
    const auto batch = window_.peek();
    return batch && (batch->header.attributes & 7) != 0;
  }

  StoreResult<ByteView> next() { return manifest_.is_transformed() ? next_chunk() : next_batches(); }

 private:
  StoreResult<ByteView> next_batches() {
    if (window_.is_at_end()) return ByteView();
    const auto first = window_.peek();
    if (!first) return first.error();
    std::size_t size = 0;
    for (std::optional batch = *first; batch; batch = window_.peek_buffered()) {
      if (upload_.is_encrypted_at_rest && !is_encrypted_batch(batch->bytes)) {
        return StoreError{StoreError::Kind::damaged, "an encrypted log has a plain batch",
                          batch->header.base_offset.value};
      }
      size += batch->bytes.size();
      window_.pass(batch->header);
    }
    if (upload_.admit && !upload_.admit(size))
      return StoreError{StoreError::Kind::unavailable, "the upload was cancelled"};
    return ByteView(first->bytes.data(), size);
  }

  StoreResult<> gather(MutableByteView into) {
    while (!into.empty()) {
      if (pending_.empty()) {
        const auto batches = next_batches();
        if (!batches) return batches.error();
        pending_ = *batches;
      }
      const std::size_t count = std::min(into.size(), pending_.size());
      std::memcpy(into.data(), pending_.data(), count);
      into = into.subspan(count);
      pending_ = pending_.subspan(count);
    }
    return {};
  }

  StoreResult<ByteView> next_chunk() {
    ChunkIndex& chunks = manifest_.chunks;
    std::size_t size = std::min<std::size_t>(chunks.chunk_bytes, chunks.file_bytes - position_);
    if (size == 0) return ByteView();
    position_ += size;
    if (!stored_) stored_ = buffers_.take(ZSTD_compressBound(size) + ChunkKey::kOverheadBytes);
    if (!plain_ && manifest_.is_compressed) plain_ = buffers_.take(size);
    const MutableByteView body = ChunkKey::body_of(stored_->bytes());
    if (const auto done = gather((plain_ ? plain_->bytes() : body).first(size)); !done) return done.error();
    if (manifest_.is_compressed) {
      size = ZSTD_compressCCtx(zstd_.get(), body.data(), body.size(), plain_->bytes().data(), size,
                               kChunkCompressionLevel);
      if (ZSTD_isError(size))
        return StoreError{StoreError::Kind::busy, fmt::format("failed to compress: {}", ZSTD_getErrorName(size))};
    }
    const MutableByteView piece = key_ ? stored_->bytes().first(size + ChunkKey::kOverheadBytes) : body.first(size);
    if (key_) key_->encrypt(piece);
    if (manifest_.is_compressed) {
      chunks.stored_ends.push_back(
          static_cast<std::uint32_t>(chunks.stored_position(chunks.stored_ends.size()) + piece.size()));
    }
    return ByteView(piece);
  }

  const SegmentUpload& upload_;
  TransferBuffers& buffers_;
  const std::optional<ChunkKey>& key_;
  SegmentManifest& manifest_;
  BatchWindow window_;
  ByteView pending_;  // Verified, and in no chunk yet.
  std::size_t position_ = 0;
  std::shared_ptr<MemoryFile> plain_;
  std::shared_ptr<MemoryFile> stored_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd_{ZSTD_createCCtx(), ZSTD_freeCCtx};
};

ChunkIndex fixed_chunks(std::uint32_t chunk_bytes, std::uint32_t file_bytes, bool is_encrypted) {
  const std::uint32_t overhead = is_encrypted ? ChunkKey::kOverheadBytes : 0;
  const std::uint32_t last = file_bytes == 0 ? 0 : (file_bytes - 1) % chunk_bytes + 1 + overhead;
  return {chunk_bytes, file_bytes, chunk_bytes + overhead, last};
}

FileSlice slice_with(ByteView bytes) {
  const auto file = std::make_shared<MemoryFile>(bytes.size());
  std::copy_n(bytes.data(), bytes.size(), file->bytes().data());
  return {file, 0, bytes.size()};
}

StoreResult<OwnedBytes> join_indexes(const SegmentUpload& upload, const std::optional<ChunkKey>& key,
                                     SegmentManifest& manifest) {
  const std::array<FileSlice, kIndexPartCount> parts = {
      upload.offset_index, upload.time_index, slice_with(upload.producer_snapshot),
      slice_with(as_bytes(upload.leader_epochs)), upload.transaction_index};
  OwnedBytes joined;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const bool encrypts = key && size_of_slice(parts[i]) > 0;
    const std::size_t size = size_of_slice(parts[i]) + (encrypts ? ChunkKey::kOverheadBytes : 0);
    if (size > IndexPlace::kBytesMax) {
      return StoreError{StoreError::Kind::rejected,
                        fmt::format("an index has more than {} bytes", IndexPlace::kBytesMax)};
    }
    const std::size_t position = joined.size();
    joined.resize(position + size);
    const MutableByteView piece = MutableByteView(joined).last(size);
    if (const auto done = read_local(parts[i], 0, encrypts ? ChunkKey::body_of(piece) : piece); !done)
      return done.error();
    if (encrypts) key->encrypt(piece);
    manifest.indexes[i] = {static_cast<std::uint32_t>(position), static_cast<std::uint32_t>(size), wire::crc32c(piece)};
  }
  return joined;
}

StoreResult<std::optional<OwnedBytes>> custom_metadata_of(const ObjectSettings& settings, const std::string& path,
                                                          const SegmentUpload& upload, std::uint64_t stored_bytes) {
  CustomMetadata custom{.is_encrypted_at_rest = upload.is_encrypted_at_rest};
  if (settings.includes_remote_size) custom.stored_bytes = static_cast<std::int64_t>(stored_bytes);
  if (settings.includes_object_prefix) custom.prefix = settings.key_prefix;
  if (settings.includes_object_key) custom.path = path;
  auto bytes = custom.encode();
  if (!bytes || bytes->size() <= settings.custom_metadata_bytes_max) return bytes;
  return StoreError{StoreError::Kind::rejected,
                    fmt::format("the custom metadata has {} bytes: raise remote.log.metadata.custom.metadata.max.bytes",
                                bytes->size())};
}

ObjectStore::Source source_with(ByteView bytes) {
  return [bytes]() mutable -> StoreResult<ByteView> { return std::exchange(bytes, ByteView()); };
}

}  // namespace

StoreResult<std::optional<OwnedBytes>> write_segment_objects(ObjectStore& objects, const ObjectSettings& settings,
                                                             const KeyPairRing& keys, TransferBuffers& buffers,
                                                             const SegmentAddress& address,
                                                             const SegmentUpload& upload) {
  const std::size_t size = size_of_slice(upload.log);
  if (size != static_cast<std::size_t>(address.segment.size_bytes)) {
    return StoreError{StoreError::Kind::unavailable, "the size of the local segment has changed"};
  }
  const std::string path = object_path(address.partition, address.segment.start_offset, address.segment.id);
  if (const auto fits = custom_metadata_of(settings, path, upload, 0); !fits) return fits.error();

  SegmentManifest manifest;
  manifest.record = {address.partition, address.segment};
  manifest.is_encrypted_at_rest = upload.is_encrypted_at_rest;
  manifest.lineage = upload.lineage;
  std::optional<ChunkKey> key;
  if (!settings.key_pair_id.empty()) {
    key = ChunkKey::random();
    auto wrapped = keys.wrap(settings.key_pair_id, *key);
    if (!wrapped) return wrapped.error();
    manifest.encryption = std::move(*wrapped);
  }
  manifest.chunks = fixed_chunks(settings.chunk_bytes, static_cast<std::uint32_t>(size), key.has_value());
  LogObjectSource source(upload, buffers, key, manifest);
  manifest.is_compressed = settings.compresses && size > 0 && !upload.is_encrypted_at_rest &&
                           manifest.chunks.count() <= ChunkIndex::kVariableChunksMax &&
                           !(settings.skips_compressed_segments && source.begins_compressed());
  const auto indexes = join_indexes(upload, key, manifest);
  if (!indexes) return indexes.error();

  const auto put = [&](std::string_view suffix, const ObjectStore::Source& content) {
    return objects.put(settings.key_prefix + path + std::string(suffix), content);
  };
  const auto log_bytes = put(kLogObjectSuffix, [&source] { return source.next(); });
  if (!log_bytes) return log_bytes.error();
  if (const auto done = put(kIndexesObjectSuffix, source_with(*indexes)); !done) return done.error();
  const std::string text = manifest.format();
  if (const auto done = put(kManifestObjectSuffix, source_with(as_bytes(text))); !done) return done.error();
  return custom_metadata_of(settings, path, upload, *log_bytes + indexes->size() + text.size());
}

}  // namespace muir::storage
