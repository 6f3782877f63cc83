#include "server/metadata/state/state_catalog.h"

#include <algorithm>
#include <set>

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/image/record_frame.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"

namespace muir::server {
namespace {

namespace catalog_rows {

using enum StateKind;
using enum OnPowerCut;
using Standby = OnStandby;
using Drill = OnDrill;
using Restore = OnRestore;
using Undelete = OnUndelete;
using Tenant = OnTenantDeletion;

// clang-format off
constexpr StateRow kAll[] = {
    {topics, "topics and their settings",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::returns, Tenant::removed},
    {origins, "the first names and ids of undeleted topics",
     synced, Standby::own, Drill::own, Restore::returns, Undelete::returns, Tenant::removed},
    {plain_records, "the records of topics that are neither tiered nor compacted",
     unsynced, Standby::follows, Drill::waits, Restore::lost, Undelete::returns, Tenant::removed,
     "They are not uploaded. Set remote.storage.enable=true for the topic."},
    {tiered_records, "the records of tiered topics",
     unsynced, Standby::follows, Drill::waits, Restore::returns, Undelete::returns, Tenant::removed},
    {compacted_records, "the records of compacted topics",
     unsynced, Standby::follows, Drill::waits, Restore::needs_key, Undelete::returns, Tenant::removed},
    {schemas, "schemas",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::returns, Tenant::removed},
    {schema_losses, "the gaps in the ids of schemas",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::stays, Tenant::removed},
    {protections, "protections",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::stays, Tenant::blocks},
    {kept_deletions, "deletions that can be undone",
     synced, Standby::lost, Drill::own, Restore::lost, Undelete::stays, Tenant::removed,
     "Their records are on the disks of this cluster. A standby can keep the copies of deleted topics instead."},
    {offsets, "the offsets of groups",
     unsynced, Standby::at_promotion, Drill::waits, Restore::returns, Undelete::returns, Tenant::removed},
    {members, "the members of groups",
     unsynced, Standby::own, Drill::own, Restore::own, Undelete::stays, Tenant::removed},
    {group_settings, "the settings of groups",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::stays, Tenant::removed},
    {share_state, "the state of share groups",
     unsynced, Standby::at_promotion, Drill::waits, Restore::lost, Undelete::returns, Tenant::removed,
     "It is not uploaded. The groups begin as share.auto.offset.reset says."},
    {transactions, "transactional ids",
     unsynced, Standby::at_promotion, Drill::waits, Restore::lost, Undelete::stays, Tenant::removed,
     "Their producers have to start again anyway. Open transactions are aborted."},
    {producer_ids, "the next producer id",
     synced, Standby::at_promotion, Drill::own, Restore::returns, Undelete::stays, Tenant::stays},
    {acls, "the operator's ACLs",
     synced, Standby::follows, Drill::follows, Restore::returns, Undelete::stays, Tenant::stays},
    {users, "the operator's SCRAM users",
     synced, Standby::lost, Drill::own, Restore::needs_key, Undelete::stays, Tenant::stays,
     "Kafka's protocol does not reveal credentials. Create and delete these users on both clusters."},
    {quotas, "the operator's quotas",
     synced, Standby::follows, Drill::waits, Restore::returns, Undelete::stays, Tenant::stays},
    {delegation_tokens, "delegation tokens",
     synced, Standby::lost, Drill::own, Restore::lost, Undelete::stays, Tenant::stays,
     "They depend on a secret of their cluster. Their owners create new ones."},
    {broker_settings, "the dynamic settings of brokers",
     synced, Standby::lost, Drill::own, Restore::lost, Undelete::stays, Tenant::stays,
     "They have passwords and paths of the old machines. Keep them in the brokers' files."},
    {client_metrics, "subscriptions to client metrics",
     synced, Standby::lost, Drill::own, Restore::returns, Undelete::stays, Tenant::stays,
     "A link does not copy them. Create them on both clusters."},
    {links, "links",
     synced, Standby::own, Drill::own, Restore::lost, Undelete::stays, Tenant::blocks,
     "They have passwords, and a second destination must not take part in a switch."},
    {tenant_settings, "tenants and their settings",
     synced, Standby::follows, Drill::follows, Restore::needs_key, Undelete::stays, Tenant::removed},
    {tenant_access, "the users, ACLs and quotas of tenants",
     synced, Standby::follows, Drill::follows, Restore::needs_key, Undelete::stays, Tenant::removed},
    {tenant_keys, "the wrapped keys of tenants",
     synced, Standby::own, Drill::own, Restore::returns, Undelete::stays, Tenant::removed},
    {usage, "the usage of tenants",
     unsynced, Standby::follows, Drill::follows, Restore::returns, Undelete::stays, Tenant::stays},
    {nodes, "nodes, features, and the list of remote segments",
     synced, Standby::own, Drill::own, Restore::own, Undelete::stays, Tenant::stays},
};
// clang-format on

}  // namespace catalog_rows

constexpr std::span<const StateRow> kStateCatalog = catalog_rows::kAll;

static_assert(kStateCatalog.size() == static_cast<std::size_t>(StateKind::nodes) + 1);
static_assert(std::ranges::all_of(kStateCatalog, [](const StateRow& row) {
  const bool is_lost = row.standby.value == OnStandby::lost || row.restore.value == OnRestore::lost;
  return &row - kStateCatalog.data() == static_cast<int>(row.kind) && is_lost != row.why_lost.empty();
}));

constexpr std::pair<std::string_view, StateKind> kKindsOfMarks[] = {
    {kLinkMark, StateKind::links},
    {kCopyMark, StateKind::links},
    {kMirrorMark, StateKind::links},
    {kDrillMark, StateKind::links},
    {kClosedMark, StateKind::links},
    {kDeletedMark, StateKind::kept_deletions},
    {kKeptMark, StateKind::kept_deletions},
    {kOriginMark, StateKind::origins},
    {kDefaultsMark, StateKind::nodes},
    {kLoweredMark, StateKind::nodes},
    {kLoweringMark, StateKind::nodes},
    {kRestoredMark, StateKind::nodes},
    {kProtectedMark, StateKind::protections},
    {kProducerIdsMark, StateKind::nodes},  // It tells this cluster's brokers what to skip.
    {kSchemaIdsMark, StateKind::schema_losses}};

bool is_schemas_topic(std::string_view topic) { return topic.substr(owner_prefix_of(topic).size()) == kSchemasTopic; }

// The records of a link show none, because a source has them too, and a deleted link leaves one behind.
std::set<StateKind> existing_kinds(const MetadataImage& image, bool compacts_by_default, bool has_link) {
  std::set<StateKind> kinds;
  for (const auto& [resource, configs] : image.configs.all())
    if (const auto kind = kind_of(resource); kind && kind != StateKind::links) kinds.insert(*kind);
  for (const auto& [name, id] : image.topics.ids_by_name())
    kinds.insert(kind_of_log(image, name.name, compacts_by_default));
  if (kinds.contains(StateKind::tenant_settings)) kinds.insert(StateKind::tenant_access);
  if (has_link) kinds.insert(StateKind::links);
  if (image.scram.all().size() > 0) kinds.insert(StateKind::users);
  if (image.delegation_tokens.all().size() > 0) kinds.insert(StateKind::delegation_tokens);
  // The controller sets this default by itself.
  const auto has_broker_setting = [](const auto& one) {
    return one.first.type == ConfigResourceType::BROKER &&
           one.second->size() > one.second->count("min.insync.replicas");
  };
  if (std::ranges::none_of(image.configs.all(), has_broker_setting)) kinds.erase(StateKind::broker_settings);
  return kinds;
}

}  // namespace

std::span<const StateRow> state_catalog() { return kStateCatalog; }

const StateRow& row_of(StateKind kind) { return kStateCatalog[static_cast<std::size_t>(kind)]; }

std::optional<StateKind> kind_of(const ConfigResource& resource) {
  switch (resource.type) {
    case ConfigResourceType::TOPIC:
      break;
    case ConfigResourceType::GROUP:
      return StateKind::group_settings;
    case ConfigResourceType::CLIENT_METRICS:
      return StateKind::client_metrics;
    case ConfigResourceType::BROKER:
    case ConfigResourceType::BROKER_LOGGER:
    case ConfigResourceType::UNKNOWN:
      return StateKind::broker_settings;
  }
  if (!is_link_resource(resource)) return StateKind::topics;
  for (const auto& [mark, kind] : kKindsOfMarks)
    if (resource.name.starts_with(mark)) return kind;
  return std::nullopt;
}

StateKind kind_of(MetadataRecordType type) {
  using enum MetadataRecordType;
  switch (type) {
    case TOPIC_RECORD:
    case PARTITION_RECORD:
    case CONFIG_RECORD:
    case PARTITION_CHANGE_RECORD:
    case REMOVE_TOPIC_RECORD:
    case CLEAR_ELR_RECORD:
      return StateKind::topics;
    case DELEGATION_TOKEN_RECORD:
    case REMOVE_DELEGATION_TOKEN_RECORD:
      return StateKind::delegation_tokens;
    case USER_SCRAM_CREDENTIAL_RECORD:
    case REMOVE_USER_SCRAM_CREDENTIAL_RECORD:
      return StateKind::users;
    case CLIENT_QUOTA_RECORD:
      return StateKind::quotas;
    case PRODUCER_IDS_RECORD:
      return StateKind::producer_ids;
    case ACCESS_CONTROL_ENTRY_RECORD:
    case REMOVE_ACCESS_CONTROL_ENTRY_RECORD:
      return StateKind::acls;
    case REGISTER_BROKER_RECORD:
    case UNREGISTER_BROKER_RECORD:
    case FENCE_BROKER_RECORD:
    case UNFENCE_BROKER_RECORD:
    case FEATURE_LEVEL_RECORD:
    case BROKER_REGISTRATION_CHANGE_RECORD:
    case NO_OP_RECORD:
    case ZK_MIGRATION_STATE_RECORD:
    case BEGIN_TRANSACTION_RECORD:
    case END_TRANSACTION_RECORD:
    case ABORT_TRANSACTION_RECORD:
    case REGISTER_CONTROLLER_RECORD:
    case UNREGISTER_CONTROLLER_RECORD:
      break;
  }
  return StateKind::nodes;
}

StateKind kind_of_log(const MetadataImage& image, const std::string& topic, bool compacts_by_default) {
  if (const SystemTopic* const system = find_system_topic(topic)) return system->kind;
  if (has_topic_setting(image, topic, "remote.storage.enable")) return StateKind::tiered_records;
  if (is_schemas_topic(topic)) return StateKind::schemas;
  const auto& settings = image.configs.of({ConfigResourceType::TOPIC, topic});
  const auto policy = settings.find("cleanup.policy");
  const bool is_compacted =
      policy == settings.end() ? compacts_by_default : policy->second.find("compact") != std::string::npos;
  return is_compacted ? StateKind::compacted_records : StateKind::plain_records;
}

bool is_synced_log(std::string_view topic) {
  const auto is_synced = [](StateKind kind) { return row_of(kind).power_cut == OnPowerCut::synced; };
  if (const SystemTopic* const system = find_system_topic(topic)) return is_synced(system->kind);
  if (topic.ends_with(kProxyTenantsTopic)) return is_synced(StateKind::tenant_settings);  // A proxy may be a tenant.
  return is_synced(is_schemas_topic(topic) ? StateKind::schemas : StateKind::plain_records);
}

StateKind kind_of_tenant_record(std::string_view key) {
  const std::string_view rest = key.substr(key.find('/') + 1);
  if (rest.starts_with("setting/") || rest.starts_with("note/file.")) return StateKind::tenant_settings;
  if (rest.starts_with("access/")) return StateKind::tenant_access;
  return rest.starts_with("usage/") || rest.starts_with("note/gap.") ? StateKind::usage : StateKind::nodes;
}

std::vector<std::string_view> marks_on_standby() {
  std::vector<std::string_view> marks;
  for (const auto& [mark, kind] : kKindsOfMarks)
    if (row_of(kind).standby == OnStandby::follows) marks.push_back(mark);
  return marks;
}

std::vector<ConfigResource> resources_with_mark(const MetadataImage& image, std::string_view mark) {
  const ConfigResource first{ConfigResourceType::TOPIC, std::string(mark)};
  const auto& all = image.configs.all();
  std::vector<ConfigResource> found;
  for (auto at = all.lower_bound(first);
       at != all.end() && at->first.type == first.type && at->first.name.starts_with(mark); ++at)
    found.push_back(at->first);
  return found;
}

std::vector<ConfigResource> resources_left_of(const MetadataImage& image, std::string_view prefix) {
  return resources_with_mark(image, std::string(kSchemaIdsMark).append(prefix));
}

StateLosses find_state_losses(const MetadataImage& image, bool compacts_by_default, bool has_secrets_key,
                              bool has_link) {
  StateLosses losses;
  for (const StateKind kind : existing_kinds(image, compacts_by_default, has_link)) {
    const StateRow& row = row_of(kind);
    if (row.standby == OnStandby::lost) losses.by_standby.emplace_back(row.name);
    if (row.restore == OnRestore::lost || (row.restore == OnRestore::needs_key && !has_secrets_key))
      losses.by_restore.emplace_back(row.name);
  }
  return losses;
}

}  // namespace muir::server
