#include "storage/objects/read_cursors.h"

#include <algorithm>

namespace muir::storage {

std::optional<ReadCursor> ReadCursors::take(const SegmentAddress& address, Offset from) {
  const std::lock_guard lock(mutex_);
  auto& entries = tenants_[address.tenant];
  const auto found = std::ranges::find_if(entries, [&](const Entry& entry) {
    return entry.next == from && entry.partition == address.partition.partition &&
           entry.topic_id == address.partition.topic_id;
  });
  if (found == entries.end()) return std::nullopt;
  const ReadCursor cursor = found->cursor;
  entries.erase(found);
  return cursor;
}

void ReadCursors::put(const SegmentAddress& address, Offset next, const ReadCursor& cursor) {
  const std::lock_guard lock(mutex_);
  const Time now = Time::clock::now();
  auto& entries = tenants_[address.tenant];
  entries.push_front({next, address.partition.topic_id, address.partition.partition, cursor, now + kIdleTimeMax});
  if (entries.size() > kPerTenantMax) entries.pop_back();
  if (now < next_sweep_) return;
  next_sweep_ = now + std::chrono::seconds(1);
  for (auto& [tenant, others] : tenants_) {
    while (!others.empty() && others.back().expiry < now) others.pop_back();
  }
  std::erase_if(tenants_, [](const auto& tenant) { return tenant.second.empty(); });
}

std::size_t ReadCursors::share_of(const std::string& tenant, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  const std::size_t readers = tenants_[tenant].size() + 1;
  return bytes / tenants_.size() / readers;
}

}  // namespace muir::storage
