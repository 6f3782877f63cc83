#include "server/replica/cleaning/cleaning_queue.h"

#include <tuple>

namespace muir::server {

void CleaningQueue::add(const PartitionKey& key, Entry entry) {
  remove(key);
  by_tenant_[entry.tenant].emplace(-entry.dirty_ratio, key);
  if (entry.overdue_since_ms) overdue_.insert(*entry.overdue_since_ms);
  entries_.emplace(key, std::move(entry));
}

void CleaningQueue::remove(const PartitionKey& key) {
  const auto node = entries_.extract(key);
  if (!node) return;
  const Entry& entry = node.mapped();
  if (entry.overdue_since_ms) overdue_.erase(overdue_.find(*entry.overdue_since_ms));
  const auto logs = by_tenant_.find(entry.tenant);
  logs->second.erase({-entry.dirty_ratio, key});
  if (logs->second.empty()) by_tenant_.erase(logs);
}

std::optional<PartitionKey> CleaningQueue::next(const CleanerTurns& turns, Instant now) const {
  std::optional<std::tuple<Instant, double, PartitionKey>> first;
  for (const auto& [tenant, logs] : by_tenant_) {
    const auto& [order, key] = *logs.begin();
    const auto place = turns.place_of(entries_.at(key).topic, now);
    if (place && (!first || std::tuple(*place, order, key) < *first)) first.emplace(*place, order, key);
  }
  return first ? std::optional(std::get<PartitionKey>(*first)) : std::nullopt;
}

}  // namespace muir::server
