#include "storage/objects/segment_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/objects/object_names.h"
#include "storage/objects/object_settings.h"
#include "storage/objects/read_cursors.h"
#include "storage/objects/remote_segment_reader.h"
#include "storage/objects/segment_upload.h"

namespace muir::storage {
namespace {

constexpr std::size_t kIdleBufferBytesMax = 32 << 20;
// A read that begins with the index also has to pass some batches.
constexpr std::size_t kSeekBytes = 64 << 10;
// Read-ahead is at most this multiple of the bytes that a reader has consumed, so that a short visit costs little.
constexpr std::size_t kReadAheadFactor = 16;

class ChunkedSegmentStore final : public SegmentStore {
 public:
  ChunkedSegmentStore(std::shared_ptr<ObjectStore> objects, ObjectSettings settings, KeyPairRing keys)
      : objects_(std::move(objects)),
        settings_(std::move(settings)),
        keys_(std::move(keys)),
        buffers_(std::make_shared<TransferBuffers>(std::min(kIdleBufferBytesMax, settings_.returned_bytes_max))),
        returned_(std::make_shared<ReturnedMemory>(settings_.returned_bytes_max)),
        caches_(*objects_, settings_, keys_, *buffers_) {}

  StoreResult<std::optional<OwnedBytes>> upload(const SegmentAddress& address, const SegmentUpload& upload) override {
    return write_segment_objects(*objects_, settings_, keys_, *buffers_, address, upload);
  }

  // The manifest goes first, so that a segment with a manifest is complete.
  StoreResult<> remove(const SegmentAddress& address) override {
    const std::string stem = object_stem(settings_.key_prefix, address.partition, address.segment);
    for (const std::string_view suffix : {kManifestObjectSuffix, kIndexesObjectSuffix, kLogObjectSuffix}) {
      if (auto removed = objects_->remove(stem + std::string(suffix)); !removed) return removed;
    }
    caches_.erase(address.segment.id);
    return {};
  }

  StoreResult<RemoteBatches> read(const SegmentAddress& address, const RemoteRange& range,
                                  bool wants_aborted_bound) override {
    const std::size_t bytes_max = std::min<std::uint64_t>(
        {range.bytes_max, settings_.returned_bytes_max / 16, static_cast<std::uint64_t>(address.segment.size_bytes)});
    const auto reserved = returned_->try_reserve(address.tenant, bytes_max);
    if (!reserved) return StoreError{StoreError::Kind::busy, "too many records from the store wait to be sent"};
    const auto stored = caches_.open(address);
    if (!stored) return failure(address, stored.error());

    const auto cursor = cursors_.take(address, range.from);
    std::optional<BatchPlace> start;
    if (range.from <= address.segment.start_offset) start = BatchPlace{0, address.segment.start_offset};
    if (cursor && cursor->segment == address.segment.id) start = cursor->place;
    const std::size_t bytes_read = cursor ? cursor->bytes_read : 0;
    if (start) read_ahead(address, *stored, range, start->position, bytes_read, wants_aborted_bound);

    RemoteSegmentReader reader(caches_, *buffers_, *stored, address.segment, range,
                               bytes_max + (start ? 0 : kSeekBytes));
    auto batches = reader.read(start, bytes_max, wants_aborted_bound);
    if (!batches) return failure(address, batches.error());
    FileSlice& records = batches->records;
    cursors_.put(address, std::max(range.from, reader.place().previous_end),
                 {address.segment.id, reader.place(), bytes_read + records.size_bytes});
    if (records.file)
      records.file = returned_->track(address.tenant, std::static_pointer_cast<MemoryFile>(records.file));
    return batches;
  }

  StoreResult<std::shared_ptr<const std::vector<AbortedTxn>>> aborted(const SegmentAddress& address) override {
    if (address.segment.is_txn_index_empty) return std::make_shared<const std::vector<AbortedTxn>>();
    const auto stored = caches_.open(address);
    if (!stored) return failure(address, stored.error());
    auto entries = caches_.aborted(*stored, address.segment);
    if (!entries) return failure(address, entries.error());
    return entries;
  }

  StoreResult<std::optional<RemoteTimestamp>> find(const SegmentAddress& address, const RemoteRange& range,
                                                   std::int64_t timestamp, wire::DecompressionLimits limits) override {
    const auto stored = caches_.open(address);
    if (!stored) return failure(address, stored.error());
    auto found = RemoteSegmentReader(caches_, *buffers_, *stored, address.segment, range, 4 * kSeekBytes)
                     .find(timestamp, limits);
    if (!found) return failure(address, found.error());
    return found;
  }

  StoreResult<SegmentEndState> end_state(const SegmentAddress& address) override {
    const auto stored = caches_.open(address);
    if (!stored) return failure(address, stored.error());
    auto snapshot = (*stored)->read_index(IndexPart::producer_snapshot);
    if (!snapshot) return failure(address, snapshot.error());
    const auto epochs = (*stored)->read_index(IndexPart::leader_epochs);
    if (!epochs) return failure(address, epochs.error());
    return SegmentEndState{std::move(*snapshot), std::string(as_text(*epochs))};
  }

  void cancel() override { objects_->cancel(); }

 private:
  // All readers together get half of the cache.  The other half has the blocks that they are reading.
  void read_ahead(const SegmentAddress& address, const SegmentCaches::Stored& stored, const RemoteRange& range,
                  std::size_t position, std::size_t bytes_read, bool with_indexes) {
    if (objects_->is_local()) return;
    std::size_t left = std::min({settings_.read_ahead_bytes, bytes_read * kReadAheadFactor,
                                 cursors_.share_of(address.tenant, settings_.chunk_cache_bytes / 2)});
    caches_.read_ahead(stored, position, position + left);
    left -= std::min(left, stored->size_bytes() - position);
    for (const RemoteSegment& next : range.following) {
      if (left == 0) break;
      caches_.open_ahead(address, next, left, with_indexes);
      left -= std::min(left, static_cast<std::size_t>(next.size_bytes));
    }
  }

  // Names the segment.  Damaged bytes leave the caches, so that the next attempt sees a repaired object.
  StoreError failure(const SegmentAddress& address, const StoreError& error) {
    if (error.kind == StoreError::Kind::damaged) caches_.erase(address.segment.id);
    if (error.kind != StoreError::Kind::damaged && error.kind != StoreError::Kind::no_key) return error;
    return {error.kind,
            fmt::format("{}: {}", object_path(address.partition, address.segment.start_offset, address.segment.id),
                        error.message)};
  }

  const std::shared_ptr<ObjectStore> objects_;
  const ObjectSettings settings_;
  const KeyPairRing keys_;
  const std::shared_ptr<TransferBuffers> buffers_;
  const std::shared_ptr<ReturnedMemory> returned_;
  ReadCursors cursors_;
  SegmentCaches caches_;
};

}  // namespace

StoreResult<std::shared_ptr<SegmentStore>> open_segment_store(std::shared_ptr<ObjectStore> objects,
                                                              const ObjectSettings& settings) {
  const bool transforms = settings.compresses || !settings.key_pair_id.empty();
  const std::uint32_t chunk_bytes_max = transforms ? ObjectSettings::kTransformedChunkBytesMax : INT32_MAX;
  if (settings.chunk_bytes == 0 || settings.chunk_bytes > chunk_bytes_max) {
    return StoreError{StoreError::Kind::rejected,
                      fmt::format("rsm.config.chunk.size must be between 1 and {}", chunk_bytes_max)};
  }
  auto keys = KeyPairRing::parse(settings.key_pairs);
  if (!keys) return keys.error();
  if (!settings.key_pair_id.empty()) {
    if (const auto wrapped = keys->wrap(settings.key_pair_id, ChunkKey{}); !wrapped) return wrapped.error();
  }
  return std::make_shared<ChunkedSegmentStore>(std::move(objects), settings, std::move(*keys));
}

}  // namespace muir::storage
