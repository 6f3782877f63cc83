#include "server/proxy/access/cluster_memory.h"

#include <algorithm>

#include "server/runtime/shard.h"
#include "server/tenancy/tenant/topic_rules.h"

namespace muir::server {

void ProducerOwners::add(std::int64_t producer_id, std::string_view transactional_id) {
  constexpr std::size_t kEntryBytes = 64;
  const std::scoped_lock lock(mutex_);
  if (bytes_ > kBytesMax) {
    owners_.clear();
    bytes_ = 0;
  }
  if (owners_.insert_or_assign(producer_id, transactional_id).second) bytes_ += kEntryBytes + transactional_id.size();
}

bool ProducerOwners::contains(std::int64_t producer_id, std::string_view transactional_id) const {
  const std::scoped_lock lock(mutex_);
  const auto found = owners_.find(producer_id);
  return found != owners_.end() && found->second == transactional_id;
}

void TopicReservations::reserve(std::string_view prefix, const TenantLimits& limits, PartitionCounts counts,
                                std::span<WantedTopic> wanted, Instant now) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(reservations_, [now](const auto& entry) { return entry.second.expires <= now; });
  std::size_t entries = 0;
  for (auto at = reservations_.lower_bound({std::string(prefix), 0});
       at != reservations_.end() && at->first.first.starts_with(prefix); ++at, ++entries) {
    std::int64_t& count = counts[at->first.first];
    count = std::max(count, at->first.second);
  }
  std::int64_t partitions = 0;
  for (const auto& [name, count] : counts) partitions += count;

  for (WantedTopic& topic : wanted) {
    const auto known = counts.find(topic.name);
    const bool is_new = known == counts.end();
    const std::int64_t added = std::max<std::int64_t>(topic.partitions - (is_new ? 0 : known->second), 0);
    const TopicCounts more{is_new ? 1 : 0, added};
    if (is_new || added > 0)
      topic.refusal = exceeded_topic_limit(limits, {std::ssize(counts), partitions}, more).value_or("");
    if (topic.refusal.empty() && entries >= kPerTenantMax)
      topic.refusal = "Too many topics were created or extended in the last minute. Try again later.";
    if (!topic.refusal.empty()) continue;
    counts[topic.name] += added;
    partitions += added;
    Reservation& reservation = reservations_[{std::string(topic.name), topic.partitions}];
    if (reservation.requests++ == 0) ++entries;
    reservation.expires = now + kLifetime;
  }
}

void TopicReservations::release(const WantedTopic& topic) {
  const std::scoped_lock lock(mutex_);
  const auto found = reservations_.find({std::string(topic.name), topic.partitions});
  if (found != reservations_.end() && --found->second.requests == 0) reservations_.erase(found);
}

void TopicReservations::remove(std::string_view topic) {
  const std::scoped_lock lock(mutex_);
  auto at = reservations_.lower_bound({std::string(topic), 0});
  while (at != reservations_.end() && at->first.first == topic) at = reservations_.erase(at);
}

std::shared_ptr<TopicNames> ClusterMemory::topic_names() {
  const Shard* const shard = Shard::current();
  std::shared_ptr<TopicNames>& names = topic_names_[shard == nullptr ? 0 : shard->id().value];
  if (!names || names->size() > kTopicNamesMax) names = std::make_shared<TopicNames>();
  return names;
}

}  // namespace muir::server
