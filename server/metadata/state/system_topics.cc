#include "server/metadata/state/system_topics.h"

#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/state_catalog.h"

namespace muir::server {
namespace {

constexpr auto kFixedSetting = SystemSetting::Use::fixed, kAllowedSetting = SystemSetting::Use::allowed;

// Small segments let the cleaner remove old figures and secrets soon.
constexpr SystemSetting kSettingsOfTenants[] = {
    {"cleanup.policy", "compact", kFixedSetting},
    {"compression.type", "uncompressed"},
    {"delete.retention.ms", "86400000", kFixedSetting},
    {"flush.messages", "1", kFixedSetting},
    {"max.message.bytes", "2097152", kFixedSetting},
    {"remote.storage.enable", "false", kAllowedSetting},
    {"segment.bytes", "16777216"},
    {"segment.ms", "3600000"},
    {"unclean.leader.election.enable", "false", kFixedSetting},
};

// The clocks of the brokers that write it may differ from that of its leader.
constexpr SystemSetting kSettingsOfUsage[] = {
    {"cleanup.policy", "delete", kFixedSetting},
    {"compression.type", "uncompressed"},
    {"max.message.bytes", "2097152", kFixedSetting},
    {"message.timestamp.after.max.ms", "9223372036854775807", kFixedSetting},
    {"message.timestamp.before.max.ms", "9223372036854775807", kFixedSetting},
    {"message.timestamp.type", "CreateTime", kFixedSetting},
    {"remote.storage.enable", "false", kAllowedSetting},
    {"retention.bytes", "4294967296"},
    {"retention.ms", "34560000000"},  // 400 days.
    {"segment.bytes", "67108864"},
    {"segment.ms", "604800000"},
    {"unclean.leader.election.enable", "false", kFixedSetting},
};

constexpr SystemSetting kSettingsOfTiering[] = {
    {"cleanup.policy", "delete", kFixedSetting},       {"flush.messages", "1", kAllowedSetting},
    {"remote.storage.enable", "false", kFixedSetting}, {"retention.bytes", "-1", kAllowedSetting},
    {"retention.ms", "-1", kAllowedSetting},           {"unclean.leader.election.enable", "false", kAllowedSetting},
};

constexpr SystemSetting kSettingsOfLinks[] = {
    {"cleanup.policy", "compact", kFixedSetting},
    {"compression.type", "producer"},
    {"flush.messages", "1", kFixedSetting},
    {"max.message.bytes", "16777216", kFixedSetting},
    {"remote.storage.enable", "false", kAllowedSetting},
    {"segment.bytes", "67108864"},
    {"unclean.leader.election.enable", "false", kFixedSetting},
};

// The topic of the tenants has their credentials, and the records of a link become groups and transactions.  ACLs for
// all topics must not open these.
constexpr SystemTopic kSystemTopics[] = {
    {.name = "__cluster_metadata", .kind = StateKind::nodes, .is_compacted = false},
    {.name = "__consumer_offsets", .kind = StateKind::offsets},
    {.name = "__share_group_state", .kind = StateKind::share_state},
    {.name = "__transaction_state", .kind = StateKind::transactions},
    {.name = "__muir_tenants",
     .kind = StateKind::tenant_settings,
     .owner = SystemTopic::Owner::tenants,
     .is_for_brokers_only = true,
     .content = "all tenants",
     .settings = kSettingsOfTenants},
    {.name = "__muir_usage",
     .kind = StateKind::usage,
     .owner = SystemTopic::Owner::tenants,
     .is_for_brokers_only = true,
     .is_compacted = false,
     .content = "the usage for bills",
     .settings = kSettingsOfUsage},
    {.name = "__remote_log_metadata",
     .kind = StateKind::nodes,
     .owner = SystemTopic::Owner::tiering,
     .is_compacted = false,
     .content = "the list of all remote segments",
     .settings = kSettingsOfTiering},
    {.name = kLinkTopicPrefix,
     .kind = StateKind::links,
     .owner = SystemTopic::Owner::link,
     .is_for_brokers_only = true,
     .content = "the state of a link",
     .settings = kSettingsOfLinks},
};

}  // namespace

const SystemTopic* find_system_topic(std::string_view name) {
  if (!name.starts_with("__")) return nullptr;
  for (const SystemTopic& topic : kSystemTopics)
    if (topic.name.ends_with('.') ? name.starts_with(topic.name) : name == topic.name) return &topic;
  return nullptr;
}

const SystemTopic* find_guarded_topic(std::string_view name) {
  const SystemTopic* const topic = find_system_topic(name);
  return topic != nullptr && topic->is_guarded() ? topic : nullptr;
}

}  // namespace muir::server
