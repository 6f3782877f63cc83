#pragma once

#include <cstddef>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/tenancy/quota/quota_sensors.h"
#include "server/tenancy/quota/quota_share.h"

namespace muir::server {

// The sensors of the client quotas of the operator, or of one tenant.  Equal names in two scopes share nothing, and
// each scope has its own limit of entities.  The sensor of an entity lives on one of the data shards (ADR 090).
// Each shard uses only its own part.
class QuotaScope {
 public:
  struct Windows {
    QuotaWindows client;      // quota.window.num, quota.window.size.seconds
    QuotaWindows controller;  // controller.quota.window.num, controller.quota.window.size.seconds
  };

  // `entities_max` applies to each shard.
  QuotaScope(std::vector<Shard*> shards, Windows windows, std::size_t entities_max);

  // Returns the calling shard's share of the entity's quota.
  std::shared_ptr<QuotaShare> share(const QuotaEntity& entity);

  const std::vector<Shard*>& shards() const { return shards_; }

  // Returns the sensors that the calling shard owns.
  const QuotaSensors& sensors() const { return parts_[Shard::current()->id().value]->sensors; }

  // Returns the token buckets of controller mutations.  Call it on the controller's shard.
  QuotaSensors& mutation_sensors() { return mutation_sensors_; }

 private:
  struct Part {
    Part(QuotaWindows windows, std::size_t entities_max) : sensors(windows, entities_max) {}

    QuotaSensors sensors;  // The sensors of the entities that this shard owns.
    // Shares of the entities that connections of this shard have used recently.
    std::unordered_map<QuotaEntity, std::shared_ptr<QuotaShare>> shares;
    Instant looked_at{};  // When unused shares were last removed.
  };

  const std::vector<Shard*> shards_;
  const std::size_t entities_max_;
  std::vector<std::unique_ptr<Part>> parts_;  // One part per shard.
  QuotaSensors mutation_sensors_;
};

}  // namespace muir::server
