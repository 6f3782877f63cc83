#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "storage/stores/object_store.h"
#include "wire/base/uuid.h"

namespace muir::storage {

// A cache of parts of segments, limited in bytes.  Each part is loaded once, however many threads wait for it.
//
// An entry is in use until it is released or idle for kInUseTime.  Such an entry is evicted only for a tenant that has
// less of the cache.  With more readers than room, some keep their entries and the others bypass the cache; under plain
// LRU every reader would lose its entry just before the next use.  Any thread may use it.
class FairCache {
 public:
  static constexpr std::chrono::seconds kInUseTime{10};
  static constexpr std::size_t kEntryOverheadBytes = 256;

  struct Key {
    Uuid segment;
    std::size_t part = 0;
    auto operator<=>(const Key&) const = default;
  };
  using Value = std::shared_ptr<const void>;
  struct Loaded {
    Value value;
    std::size_t size_bytes = 0;
  };
  using Load = std::function<StoreResult<Loaded>()>;
  enum class OnMiss : std::uint8_t { load, load_if_room, skip };

  explicit FairCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns the value, or null if `on_miss` forbids loading it.  `size_bytes` is an estimate.  Failures are not cached.
  StoreResult<Value> get(const Key& key, const std::string& tenant, std::size_t size_bytes, OnMiss on_miss,
                         const Load& load);
  // Returns the value if it is loaded.  Does not wait.
  Value peek(const Key& key);

  // Returns whether it has added an empty entry, which the next fill() or get() loads.
  bool reserve(const Key& key, const std::string& tenant, std::size_t size_bytes);
  void fill(const Key& key, const Load& load);

  // Makes the entry the first to be evicted.
  void release(const Key& key);
  // Removes the parts [first, end) of a segment, except those that are being loaded.
  void erase(const Uuid& segment, std::size_t first = 0, std::size_t end = SIZE_MAX);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Entry;
  struct Share {
    std::size_t bytes = 0;
    std::list<Entry*> order;  // The first is evicted first.
  };
  struct Entry {
    Key key;
    std::map<std::string, Share>::iterator share;
    std::list<Entry*>::iterator place;
    std::size_t bytes = 0;
    Time in_use_until;
    bool is_loading = false;
    std::optional<StoreResult<Value>> result;
    std::condition_variable loaded;
  };

  std::shared_ptr<Entry> use(const Key& key);
  std::shared_ptr<Entry> admit(const Key& key, const std::string& tenant, std::size_t size_bytes);
  bool make_room(const std::string& tenant, std::size_t bytes);
  void load_into(Entry& entry, const Load& load, std::unique_lock<std::mutex>& lock);
  void resize(Entry& entry, std::size_t bytes);
  void remove(Entry& entry);

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::map<Key, std::shared_ptr<Entry>> entries_;
  std::map<std::string, Share> shares_;
  std::size_t bytes_ = 0;
};

}  // namespace muir::storage
