#include "server/broker/tiering/owned_store.h"

#include "storage/objects/object_names.h"
#include "storage/objects/segment_manifest.h"

namespace muir::server {

void OwnedStore::set_claim(std::optional<StoreClaim> claim) {
  const std::lock_guard lock(mutex_);
  claim_ = std::move(claim);
}

std::optional<StoreClaim> OwnedStore::claim() const {
  const std::lock_guard lock(mutex_);
  return claim_;
}

void OwnedStore::set_objection(std::string reason) {
  const std::lock_guard lock(mutex_);
  objection_ = std::move(reason);
}

storage::StoreResult<> OwnedStore::check_owner() const {
  if (const std::lock_guard lock(mutex_); !objection_.empty())
    return storage::StoreError{storage::StoreError::Kind::rejected, objection_};
  const auto own = claim();
  if (!own) return storage::StoreError{.message = "__remote_log_metadata does not exist yet"};
  const auto verdict = own->check(store_);
  if (!verdict) return verdict.error();
  if (verdict->standing == StoreClaim::Standing::owner) return {};
  return storage::StoreError{storage::StoreError::Kind::rejected, verdict->reason};
}

storage::StoreResult<> OwnedStore::find(const storage::RemotePartition& partition,
                                        const storage::RemoteSegment& segment) const {
  const std::string stem = storage::object_stem(store_.key_prefix, partition, segment);
  const auto text =
      store_.objects->get(stem + std::string(storage::kManifestObjectSuffix), storage::SegmentManifest::kBytesMax);
  if (!text) return text.error();
  const auto manifest = storage::SegmentManifest::parse(as_text(*text));
  if (!manifest) return manifest.error();
  const auto find_end = [&](std::string_view suffix, std::uint64_t size) {
    std::byte last{};
    return size == 0 ? storage::StoreResult<>()
                     : store_.objects->read(stem + std::string(suffix), size - 1, {&last, 1});
  };
  const auto found = find_end(storage::kLogObjectSuffix, manifest->log_object_bytes());
  return found ? find_end(storage::kIndexesObjectSuffix, manifest->indexes_object_bytes()) : found;
}

storage::StoreResult<std::uint64_t> OwnedStore::put(const std::string& name, const Source& source) {
  if (const auto owned = check_owner(); !owned) return owned.error();
  return store_.objects->put(name, source);
}

storage::StoreResult<> OwnedStore::remove(const std::string& name) {
  const auto owned = check_owner();
  return owned ? store_.objects->remove(name) : owned;
}

}  // namespace muir::server
