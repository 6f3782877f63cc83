#pragma once

#include <mutex>
#include <optional>

#include "server/metadata/tiering/store_claim.h"

namespace muir::server {

// The store of a broker.  It reads the owner before each change, so a cluster that has lost its objects to another
// one stops at once.  Any thread may use it; the functions with a StoreResult block.
class OwnedStore final : public storage::ObjectStore {
 public:
  explicit OwnedStore(TieredStore store) : store_(std::move(store)) {}

  // Changes through it are not checked: call check_owner() first.
  const TieredStore& unchecked() const { return store_; }

  void set_claim(std::optional<StoreClaim> claim);
  std::optional<StoreClaim> claim() const;
  // Rejects all changes with this reason, unless it is empty.
  void set_objection(std::string reason);
  // Fails unless this cluster owns the objects.
  storage::StoreResult<> check_owner() const;
  // Fails unless the store has all objects of the segment, with their last bytes.
  storage::StoreResult<> find(const storage::RemotePartition& partition, const storage::RemoteSegment& segment) const;

  storage::StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override;
  storage::StoreResult<> remove(const std::string& name) override;
  storage::StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override {
    return store_.objects->read(name, position, into);
  }
  storage::StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) override {
    return store_.objects->get(name, bytes_max);
  }
  storage::StoreResult<> list(const std::string& prefix,
                              const std::function<void(const storage::ObjectInfo&)>& visit) override {
    return store_.objects->list(prefix, visit);
  }
  void cancel() override { store_.objects->cancel(); }
  bool is_local() const override { return store_.objects->is_local(); }

 private:
  const TieredStore store_;
  mutable std::mutex mutex_;
  std::optional<StoreClaim> claim_;
  std::string objection_;
};

}  // namespace muir::server
