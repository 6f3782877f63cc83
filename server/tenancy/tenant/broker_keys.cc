#include "server/tenancy/tenant/broker_keys.h"

#include <algorithm>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

constexpr std::string_view kShown[] = {
    "auto.create.topics.enable",
    "compression.type",
    "connections.max.idle.ms",
    "default.replication.factor",
    "delete.topic.enable",
    "fetch.max.bytes",
    "group.initial.rebalance.delay.ms",
    "group.max.session.timeout.ms",
    "group.max.size",
    "group.min.session.timeout.ms",
    "log.cleaner.delete.retention.ms",
    "log.cleaner.max.compaction.lag.ms",
    "log.cleaner.min.compaction.lag.ms",
    "log.cleanup.policy",
    "log.message.timestamp.after.max.ms",
    "log.message.timestamp.before.max.ms",
    "log.message.timestamp.type",
    "log.retention.bytes",
    "log.retention.hours",
    "log.retention.minutes",
    "log.retention.ms",
    "log.roll.hours",
    "log.roll.ms",
    "log.segment.bytes",
    "message.max.bytes",
    "min.insync.replicas",
    "num.partitions",
    "offset.metadata.max.bytes",
    "offsets.retention.minutes",
    "producer.id.expiration.ms",
    "socket.request.max.bytes",
    "transaction.max.timeout.ms",
    "transactional.id.expiration.ms",
    "unclean.leader.election.enable",
};

}  // namespace

bool is_shown_to_tenants(std::string_view broker_key) {
  return std::ranges::find(kShown, broker_key) != std::end(kShown);
}

std::optional<std::string> tenants_value_of(const TenantSettings& settings, std::string_view broker_key) {
  if (broker_key == "num.partitions" && settings.num_partitions) return std::to_string(*settings.num_partitions);
  if (broker_key == "default.replication.factor" && settings.default_replication_factor)
    return std::to_string(*settings.default_replication_factor);
  if (broker_key == "auto.create.topics.enable" && !settings.auto_create_topics_enable) return "false";
  return std::nullopt;
}

}  // namespace muir::server
