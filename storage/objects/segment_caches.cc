#include "storage/objects/segment_caches.h"

#include <algorithm>
#include <cstring>

namespace muir::storage {
namespace {

constexpr std::size_t kUsualManifestBytes = 1024;

FairCache::Key key_of_index(const StoredSegment& stored, IndexPart part) {
  return {stored.id(), 1 + static_cast<std::size_t>(part)};
}

// The key includes the size of blocks, because a manifest that is read again may state another one.
FairCache::Key key_of_block(const StoredSegment& stored, std::size_t block) {
  return {stored.id(), stored.block_bytes() << 32 | block};
}

template <class T>
StoreResult<std::shared_ptr<const T>> cached_as(const StoreResult<FairCache::Value>& value) {
  if (!value) return value.error();
  return std::static_pointer_cast<const T>(*value);
}

StoreResult<FairCache::Loaded> load_search_index(const StoredSegment& stored, IndexPart part) {
  auto bytes = stored.read_index(part);
  if (!bytes && !is_lost_object(bytes.error())) return bytes.error();
  const auto index = std::make_shared<OwnedBytes>(bytes ? std::move(*bytes) : OwnedBytes());
  return FairCache::Loaded{index, index->size()};
}

StoreResult<FairCache::Loaded> load_aborted(const StoredSegment& stored, Offset start, Offset end) {
  const auto bytes = stored.read_index(IndexPart::transaction);
  if (!bytes) return bytes.error();
  if (bytes->size() % AbortedTxn::kBytes != 0) return damaged_object("the transaction index ends within an entry");
  const auto entries = std::make_shared<std::vector<AbortedTxn>>();
  entries->reserve(bytes->size() / AbortedTxn::kBytes);
  for (std::size_t at = 0; at < bytes->size(); at += AbortedTxn::kBytes) {
    const AbortedTxn txn = AbortedTxn::decode(bytes->data() + at);
    if (AbortedTxn::version_of(bytes->data() + at) != AbortedTxn::kVersion || txn.last_offset < start ||
        txn.last_offset >= end || txn.first_offset > txn.last_offset) {
      return damaged_object("the transaction index has an invalid entry");
    }
    start = txn.last_offset + 1;
    entries->push_back(txn);
  }
  return FairCache::Loaded{entries, bytes->size()};
}

}  // namespace

SegmentCaches::SegmentCaches(ObjectStore& objects, const ObjectSettings& settings, const KeyPairRing& keys,
                             TransferBuffers& buffers)
    : objects_(objects),
      settings_(settings),
      keys_(keys),
      buffers_(buffers),
      manifests_(settings.index_cache_bytes / 2),
      indexes_(settings.index_cache_bytes / 2),
      blocks_(settings.chunk_cache_bytes),
      disk_(objects.is_local() ? "" : settings.disk_cache_path, settings.disk_cache_bytes),
      threads_(settings.read_ahead_threads) {}

StoreResult<SegmentCaches::Stored> SegmentCaches::open(const SegmentAddress& address) {
  auto stored =
      cached_as<StoredSegment>(manifests_.get({address.segment.id}, address.tenant, kUsualManifestBytes,
                                              FairCache::OnMiss::load, [&] { return load_manifest(address); }));
  if (stored && (*stored)->size_bytes() != static_cast<std::size_t>(address.segment.size_bytes)) {
    return damaged_object("two segments have the same id");
  }
  return stored;
}

StoreResult<std::shared_ptr<const OwnedBytes>> SegmentCaches::index(const Stored& stored, IndexPart part,
                                                                    FairCache::OnMiss on_miss) {
  const std::size_t size = stored->manifest().place_of(part).size_bytes;
  return cached_as<OwnedBytes>(indexes_.get(key_of_index(*stored, part), stored->tenant(), size, on_miss,
                                            [&] { return load_search_index(*stored, part); }));
}

StoreResult<std::shared_ptr<const std::vector<AbortedTxn>>> SegmentCaches::aborted(const Stored& stored,
                                                                                   const RemoteSegment& segment) {
  const std::size_t size = stored->manifest().place_of(IndexPart::transaction).size_bytes;
  const auto load = [&] { return load_aborted(*stored, segment.start_offset, segment.end_offset()); };
  return cached_as<std::vector<AbortedTxn>>(manifests_.get(key_of_index(*stored, IndexPart::transaction),
                                                           stored->tenant(), size, FairCache::OnMiss::load, load));
}

BatchWindow::Read SegmentCaches::reader_of(const Stored& stored) {
  // The function holds its last block, in case the cache has no room for it.
  return [this, stored, held = FairCache::Value(), held_block = SIZE_MAX](
             std::size_t position, MutableByteView into) mutable -> StoreResult<> {
    const bool is_plain = !stored->manifest().is_transformed();
    const auto on_miss = !is_plain || disk_.is_enabled() ? FairCache::OnMiss::load : FairCache::OnMiss::skip;
    while (!into.empty()) {
      const std::size_t block = position / stored->block_bytes();
      const std::size_t size = stored->size_of_block(block);
      if (block != held_block) {
        const auto found =
            blocks_.get(key_of_block(*stored, block), stored->tenant(), TransferBuffers::capacity_for(size), on_miss,
                        [&] { return load_block(*stored, block); });
        // A truncated object may still have the requested bytes.
        if (!found && is_plain && is_lost_object(found.error())) return stored->read_stored(position, into);
        if (!found) return found.error();
        if (*found == nullptr) return stored->read_stored(position, into);
        held = *found;
        held_block = block;
      }
      const std::size_t skipped = position % stored->block_bytes();
      const std::size_t count = std::min(into.size(), size - skipped);
      std::memcpy(into.data(), static_cast<const std::byte*>(held.get()) + skipped, count);
      into = into.subspan(count);
      position += count;
    }
    return {};
  };
}

void SegmentCaches::read_ahead(const Stored& stored, std::size_t begin, std::size_t end) {
  end = std::min(end, stored->size_bytes());
  if (begin >= end) return;
  for (std::size_t block = begin / stored->block_bytes(); block * stored->block_bytes() < end; ++block) {
    const FairCache::Key key = key_of_block(*stored, block);
    if (!blocks_.reserve(key, stored->tenant(), TransferBuffers::capacity_for(stored->size_of_block(block)))) continue;
    threads_.post(stored->tenant(),
                  [this, stored, key, block] { blocks_.fill(key, [&] { return load_block(*stored, block); }); });
  }
}

void SegmentCaches::open_ahead(const SegmentAddress& current, const RemoteSegment& next, std::size_t bytes,
                               bool with_indexes) {
  const auto continue_if_open = [this, bytes, with_indexes](const RemoteSegment& segment) {
    const auto stored = std::static_pointer_cast<const StoredSegment>(manifests_.peek({segment.id}));
    if (!stored) return false;
    read_ahead(stored, 0, bytes);
    if (with_indexes) load_indexes_ahead(stored, segment);
    return true;
  };
  if (continue_if_open(next) || !manifests_.reserve({next.id}, current.tenant, kUsualManifestBytes)) return;
  threads_.post(current.tenant,
                [this, continue_if_open, address = SegmentAddress{current.partition, next, current.tenant}] {
                  manifests_.fill({address.segment.id}, [&] { return load_manifest(address); });
                  continue_if_open(address.segment);
                });
}

void SegmentCaches::load_indexes_ahead(const Stored& stored, const RemoteSegment& segment) {
  const auto start = [&](FairCache& cache, IndexPart part, const auto& load) {
    const FairCache::Key key = key_of_index(*stored, part);
    const std::size_t size = stored->manifest().place_of(part).size_bytes;
    if (size == 0 || !cache.reserve(key, stored->tenant(), size)) return;
    threads_.post(stored->tenant(), [&cache, key, load] { cache.fill(key, load); });
  };
  start(indexes_, IndexPart::offset, [stored] { return load_search_index(*stored, IndexPart::offset); });
  start(manifests_, IndexPart::transaction, [stored, begin = segment.start_offset, end = segment.end_offset()] {
    return load_aborted(*stored, begin, end);
  });
}

void SegmentCaches::release(const StoredSegment& stored, std::size_t begin, std::size_t end) {
  const std::size_t first = begin / stored.block_bytes();
  const std::size_t after = end / stored.block_bytes() + (end == stored.size_bytes() ? 1 : 0);
  // A local store has the page cache, and the buffer is best reused at once.
  if (objects_.is_local())
    return blocks_.erase(stored.id(), key_of_block(stored, first).part, key_of_block(stored, after).part);
  for (std::size_t block = first; block < after; ++block) blocks_.release(key_of_block(stored, block));
}

void SegmentCaches::erase(const Uuid& segment) {
  for (FairCache* const cache : {&manifests_, &indexes_, &blocks_}) cache->erase(segment);
  disk_.erase(segment);
}

StoreResult<FairCache::Loaded> SegmentCaches::load_manifest(const SegmentAddress& address) {
  const auto stored = StoredSegment::open(objects_, settings_.key_prefix, keys_, address);
  if (!stored) return stored.error();
  return FairCache::Loaded{*stored, (*stored)->memory_bytes()};
}

StoreResult<FairCache::Loaded> SegmentCaches::load_block(const StoredSegment& stored, std::size_t block) {
  const auto buffer = stored.read_block(block, buffers_, disk_);
  if (!buffer) return buffer.error();
  const ByteView bytes = (*buffer)->bytes();
  return FairCache::Loaded{FairCache::Value(*buffer, bytes.data()), bytes.size()};
}

}  // namespace muir::storage
