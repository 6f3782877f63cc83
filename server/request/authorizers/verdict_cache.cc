#include "server/request/authorizers/verdict_cache.h"

namespace muir::server {

std::optional<VerdictCache::Cached> VerdictCache::find(std::string_view client, std::string_view action, Instant now) {
  const std::lock_guard lock(mutex_);
  const auto owner = clients_.find(client);
  if (owner == clients_.end()) return std::nullopt;
  Client& own = owner->second;
  const auto entry = own.by_action.find(action);
  if (entry == own.by_action.end() || entry->second->verdict.expiry <= now) return std::nullopt;
  own.by_use.splice(own.by_use.end(), own.by_use, entry->second);
  return entry->second->verdict;
}

Instant VerdictCache::put(const std::string& client, const std::string& action, bool is_allowed, Instant now,
                          Instant::duration lifetime) {
  if (size_max_ == 0) return now;
  const std::lock_guard lock(mutex_);
  remove(client, action);
  const auto owner = clients_.try_emplace(client).first;
  Client& own = owner->second;
  const auto entry = own.by_use.insert(own.by_use.end(), Entry{owner->first, action, {is_allowed, now + lifetime}, {}});
  entry->age = by_age_.insert(by_age_.end(), &*entry);
  own.by_action.emplace(entry->action, entry);
  resize(owner, own.size + entry->size());
  while (size_ > size_max_) {
    const Entry* victim = by_age_.front();
    if (victim->verdict.expiry > now) victim = &clients_.find(clients_by_size_.rbegin()->second)->second.by_use.front();
    remove(victim->client, victim->action);
  }
  return now + lifetime;
}

void VerdictCache::remove(std::string_view client, std::string_view action) {
  const auto owner = clients_.find(client);
  if (owner == clients_.end()) return;
  Client& own = owner->second;
  const auto indexed = own.by_action.find(action);
  if (indexed == own.by_action.end()) return;
  const auto entry = indexed->second;
  const std::size_t rest = own.size - entry->size();
  by_age_.erase(entry->age);
  own.by_action.erase(indexed);
  own.by_use.erase(entry);
  resize(owner, rest);
}

void VerdictCache::resize(Clients::iterator client, std::size_t size) {
  const std::size_t before = std::exchange(client->second.size, size);
  size_ = size_ - before + size;
  clients_by_size_.erase({before, client->first});
  if (size == 0) {
    clients_.erase(client);
  } else {
    clients_by_size_.emplace(size, client->first);
  }
}

}  // namespace muir::server
