#include "storage/stores/rate_limited_store.h"

#include <algorithm>

#include "wire/base/clock.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::storage {
namespace {

class RateLimitedStore final : public ObjectStore {
 public:
  RateLimitedStore(std::shared_ptr<ObjectStore> store, std::uint64_t bytes_per_second)
      : store_(std::move(store)), bytes_per_second_(bytes_per_second) {}

  StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override {
    return store_->put(name, [&]() -> StoreResult<ByteView> {
      auto piece = source();
      if (!piece || piece->empty() || sleep_unless_stopped(reserve(piece->size()), cancellation_.get_token()))
        return piece;
      return StoreError{StoreError::Kind::unavailable, "the store is closed"};
    });
  }
  StoreResult<> create(const std::string& name, ByteView bytes) override { return store_->create(name, bytes); }
  StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override {
    return store_->read(name, position, into);
  }
  StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) override {
    return store_->get(name, bytes_max);
  }
  StoreResult<> remove(const std::string& name) override { return store_->remove(name); }
  StoreResult<> list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) override {
    return store_->list(prefix, visit);
  }
  StoreResult<bool> is_versioned() override { return store_->is_versioned(); }
  void cancel() override {
    cancellation_.request_stop();
    store_->cancel();
  }
  bool is_local() const override { return store_->is_local(); }

 private:
  // Returns the time until the bytes may be sent.
  Instant::duration reserve(std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    reserved_until_ = std::max(reserved_until_, system_clock().now() - std::chrono::seconds(1)) +
                      std::chrono::microseconds(bytes * 1'000'000 / bytes_per_second_);
    return reserved_until_ - system_clock().now();
  }

  const std::shared_ptr<ObjectStore> store_;
  const std::uint64_t bytes_per_second_;
  std::stop_source cancellation_;
  std::mutex mutex_;
  Instant reserved_until_;
};

}  // namespace

std::shared_ptr<ObjectStore> with_upload_rate(std::shared_ptr<ObjectStore> store, std::uint64_t bytes_per_second) {
  return std::make_shared<RateLimitedStore>(std::move(store), bytes_per_second);
}

}  // namespace muir::storage
