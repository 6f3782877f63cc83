#include "server/tenancy/quota/quota_scope.h"

#include <algorithm>
#include <utility>

#include "server/runtime/listener_shard.h"

namespace muir::server {
namespace {

// How long a share is kept after its last connection closed: a client that reconnects all the time must not get a new
// lease each time.
constexpr std::chrono::seconds kShareKept{60};

// Visiting all shares is expensive, so unused ones are looked for at most this often.
constexpr std::chrono::seconds kLookInterval{10};

}  // namespace

QuotaScope::QuotaScope(std::vector<Shard*> shards, Windows windows, std::size_t entities_max)
    : shards_(std::move(shards)), entities_max_(entities_max), mutation_sensors_(windows.controller, entities_max) {
  for (std::size_t i = 0; i < shards_.size(); ++i)
    parts_.push_back(std::make_unique<Part>(windows.client, entities_max));
}

std::shared_ptr<QuotaShare> QuotaScope::share(const QuotaEntity& entity) {
  Part& part = *parts_[Shard::current()->id().value];
  const auto found = part.shares.find(entity);
  if (found != part.shares.end()) return found->second;
  if (const Instant now = Shard::current()->clock().now(); now - part.looked_at >= kLookInterval) {
    part.looked_at = now;
    std::erase_if(part.shares, [now](const auto& item) {
      return item.second.use_count() == 1 && now - item.second->last_used() >= kShareKept;
    });
  }
  const QuotaEntity key = part.shares.size() < entities_max_ ? entity : QuotaSensors::overflow_of(entity.type);
  auto& share = part.shares[key];
  if (share) return share;
  // The listener shard counts for itself, as a controller of Kafka does: it must not wait for a data shard.
  const bool is_alone = is_listener_shard(*Shard::current());
  const std::size_t sharing = is_alone ? 1 : shards_.size() - (is_listener_shard(*shards_.back()) ? 1 : 0);
  const std::size_t home = is_alone ? shards_.size() - 1 : std::hash<QuotaEntity>{}(key) % sharing;
  share =
      std::make_shared<QuotaShare>(key, *shards_[home], parts_[home]->sensors, std::max<std::size_t>(1, sharing - 1));
  return share;
}

}  // namespace muir::server
