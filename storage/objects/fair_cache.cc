#include "storage/objects/fair_cache.h"

#include <algorithm>

namespace muir::storage {

StoreResult<FairCache::Value> FairCache::get(const Key& key, const std::string& tenant, std::size_t size_bytes,
                                             OnMiss on_miss, const Load& load) {
  std::unique_lock lock(mutex_);
  auto entry = use(key);
  if (!entry && on_miss != OnMiss::skip) entry = admit(key, tenant, size_bytes);
  if (entry) {
    load_into(*entry, load, lock);
    entry->loaded.wait(lock, [&] { return entry->result.has_value(); });
    return *entry->result;
  }
  lock.unlock();
  if (on_miss != OnMiss::load) return Value();
  const auto loaded = load();
  if (!loaded) return loaded.error();
  return loaded->value;
}

FairCache::Value FairCache::peek(const Key& key) {
  const std::lock_guard lock(mutex_);
  const auto entry = use(key);
  return entry && entry->result ? **entry->result : nullptr;
}

bool FairCache::reserve(const Key& key, const std::string& tenant, std::size_t size_bytes) {
  const std::lock_guard lock(mutex_);
  return !use(key) && admit(key, tenant, size_bytes);
}

void FairCache::fill(const Key& key, const Load& load) {
  std::unique_lock lock(mutex_);
  const auto found = entries_.find(key);
  if (found != entries_.end() && !found->second->result) load_into(*use(key), load, lock);
}

void FairCache::release(const Key& key) {
  const std::lock_guard lock(mutex_);
  const auto entry = use(key);
  if (!entry) return;
  entry->in_use_until = Time::min();
  auto& order = entry->share->second.order;
  order.splice(order.begin(), order, entry->place);
}

void FairCache::erase(const Uuid& segment, std::size_t first, std::size_t end) {
  const std::lock_guard lock(mutex_);
  for (auto next = entries_.lower_bound({segment, first}); next != entries_.end() && next->first < Key{segment, end};) {
    Entry& entry = *(next++)->second;
    if (!entry.is_loading) remove(entry);
  }
}

std::shared_ptr<FairCache::Entry> FairCache::use(const Key& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  Entry& entry = *found->second;
  entry.in_use_until = Time::clock::now() + kInUseTime;
  auto& order = entry.share->second.order;
  order.splice(order.end(), order, entry.place);
  return found->second;
}

std::shared_ptr<FairCache::Entry> FairCache::admit(const Key& key, const std::string& tenant, std::size_t size_bytes) {
  if (!make_room(tenant, size_bytes + kEntryOverheadBytes)) return nullptr;
  Entry& entry = *entries_.emplace(key, std::make_shared<Entry>()).first->second;
  entry.key = key;
  entry.share = shares_.try_emplace(tenant).first;
  auto& order = entry.share->second.order;
  entry.place = order.insert(order.end(), &entry);
  resize(entry, size_bytes + kEntryOverheadBytes);
  return use(key);
}

bool FairCache::make_room(const std::string& tenant, std::size_t bytes) {
  if (bytes > bytes_max_) return false;
  const Time now = Time::clock::now();
  while (bytes_ + bytes > bytes_max_) {
    const auto own = shares_.find(tenant);
    const std::size_t own_bytes = bytes + (own == shares_.end() ? 0 : own->second.bytes);
    Entry* victim = nullptr;
    std::pair best(false, own_bytes);  // Unused entries go first, then those of the largest share above the tenant's.
    for (auto& [name, share] : shares_) {
      const auto oldest = std::ranges::find(share.order, false, &Entry::is_loading);
      if (oldest == share.order.end()) continue;
      const std::pair rank((*oldest)->in_use_until <= now, share.bytes);
      if (rank <= best) continue;
      best = rank;
      victim = *oldest;
    }
    if (victim == nullptr) return false;
    remove(*victim);
  }
  return true;
}

// The caller keeps the entry alive.
void FairCache::load_into(Entry& entry, const Load& load, std::unique_lock<std::mutex>& lock) {
  if (entry.is_loading || entry.result) return;
  entry.is_loading = true;
  lock.unlock();
  const auto loaded = load();
  lock.lock();
  resize(entry, 0);
  if (loaded && make_room(entry.share->first, loaded->size_bytes + kEntryOverheadBytes)) {
    resize(entry, loaded->size_bytes + kEntryOverheadBytes);
  } else {
    remove(entry);
  }
  entry.is_loading = false;
  entry.result = loaded ? StoreResult<Value>(loaded->value) : StoreResult<Value>(loaded.error());
  entry.loaded.notify_all();
}

void FairCache::resize(Entry& entry, std::size_t bytes) {
  bytes_ = bytes_ - entry.bytes + bytes;
  entry.share->second.bytes = entry.share->second.bytes - entry.bytes + bytes;
  entry.bytes = bytes;
}

void FairCache::remove(Entry& entry) {
  resize(entry, 0);
  entry.share->second.order.erase(entry.place);
  if (entry.share->second.order.empty()) shares_.erase(entry.share);
  entries_.erase(entries_.find(entry.key));
}

}  // namespace muir::storage
