#include "server/proxy/tenants/upstream_inventory.h"

#include <ranges>

#include <fmt/format.h>

#include "server/client/connection/cluster_layout.h"
#include "server/client/links/deletion_client.h"
#include "server/config/files/config_text.h"
#include "server/metadata/image/config_resource.h"
#include "server/proxy/access/retired_transactions.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/list_config_resources_request.h"
#include "wire/schema/list_config_resources_response.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"

namespace muir::server {
namespace {

using operations::ClusterConnection;
using operations::OperationResult;
using operations::refused;
using wire::ErrorCode;

// Limits one request, so that it stays below the controller's limit of records.
constexpr std::size_t kBelongingsAtOnceMax = 1000;
constexpr auto kGroupResource = static_cast<std::int8_t>(ConfigResourceType::GROUP);

// The part of the response to the call `deleted` that is needed here.
struct KeptDeletion {
  std::string name, id;
};
BOOST_DESCRIBE_STRUCT(KeptDeletion, (), (name, id))

struct KeptDeletions {
  std::vector<KeptDeletion> deletions;
};
BOOST_DESCRIBE_STRUCT(KeptDeletions, (), (deletions))

// Returns null unless the name is that of one of the tenants.  The tenants of a proxy are not encrypted.
TenantBelongings* belongings_with(UpstreamInventory& inventory, std::string_view stored) {
  const auto found = inventory.tenants.find(stored.substr(0, stored.find('_')));
  return found != inventory.tenants.end() && stored.starts_with(tenant_prefix(found->first, false)) ? &found->second
                                                                                                    : nullptr;
}

OperationResult<> find_groups(ClusterConnection& cluster, const std::string& broker, UpstreamInventory& inventory) {
  const auto listed = cluster.call<wire::ListGroupsResponse>(broker, wire::ListGroupsRequest());
  if (!listed) return listed.error();
  for (const auto& group : listed->groups)
    if (auto* const owner = belongings_with(inventory, group.group_id))
      owner->groups[broker].emplace_back(group.group_id);
  if (listed->error_code != ErrorCode::NONE) return refused(listed->error_code, "the groups of " + broker);
  return {};
}

// Before Kafka 3.0 nobody can list them, and their transactions end by the time-out.
OperationResult<> find_transactional_ids(ClusterConnection& cluster, const std::string& broker,
                                         UpstreamInventory& inventory) {
  const auto listed = cluster.call<wire::ListTransactionsResponse>(broker, wire::ListTransactionsRequest());
  if (!listed) return listed.error().code == ErrorCode::UNSUPPORTED_VERSION ? OperationResult<>() : listed.error();
  if (listed->error_code != ErrorCode::NONE) return refused(listed->error_code, "the transactions of " + broker);
  wire::DescribeTransactionsRequest request;
  for (const auto& one : listed->transaction_states)
    if (belongings_with(inventory, one.transactional_id) != nullptr)
      request.transactional_ids.push_back(one.transactional_id);
  if (request.transactional_ids.empty()) return {};
  const auto described = cluster.call<wire::DescribeTransactionsResponse>(broker, request);
  if (!described) return described.error();
  for (const auto& one : described->transaction_states) {
    auto* const owner = belongings_with(inventory, one.transactional_id);
    if (owner == nullptr || one.error_code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) continue;
    if (one.error_code != ErrorCode::NONE) return refused(one.error_code, "the transactions of " + broker);
    if (!is_retired(one)) owner->transactional_ids[broker].emplace_back(one.transactional_id);
  }
  return {};
}

OperationResult<> find_group_settings(ClusterConnection& cluster, UpstreamInventory& inventory) {
  const auto version = cluster.version_of(operations::kAnyBroker, wire::ApiKey::LIST_CONFIG_RESOURCES);
  if (!version) return version.error();
  if (*version < 1) return {};
  wire::ListConfigResourcesRequest request;
  request.resource_types.push_back(kGroupResource);
  const auto listed = cluster.call<wire::ListConfigResourcesResponse>(operations::kAnyBroker, request);
  if (!listed) return listed.error();
  if (listed->error_code != ErrorCode::NONE) return refused(listed->error_code, "the settings of groups");
  for (const auto& group : listed->config_resources)
    if (auto* const owner = belongings_with(inventory, group.resource_name))
      owner->group_settings.emplace_back(group.resource_name);
  return {};
}

// Other clusters, and earlier releases of Muir, reject the call.
OperationResult<> find_kept_deletions(ClusterConnection& cluster, UpstreamInventory& inventory) {
  const auto listed = operations::LinkClient(cluster, "It keeps no deletions.")
                          .call_for<KeptDeletions>(deletion_call("deleted", DeletionQuery()));
  if (!listed && listed.error().code == ErrorCode::UNSUPPORTED_VERSION) return {};
  if (!listed) return listed.error();
  for (const KeptDeletion& kept : listed->deletions)
    if (auto* const owner = belongings_with(inventory, kept.name)) owner->kept_deletions.push_back(kept.id);
  return {};
}

OperationResult<> purge_kept_deletions(ClusterConnection& cluster, const std::vector<std::string>& ids) {
  for (const std::string& id : ids | std::views::take(kBelongingsAtOnceMax / 5))
    if (const auto purged = operations::ask_about_deletions(cluster, "purge", {.id = id}); !purged)
      return purged.error();
  return {};
}

// With ids, a late request cannot delete a topic of the next tenant.
OperationResult<> remove_topics(ClusterConnection& cluster, const std::string& controller,
                                const TenantBelongings& belongings) {
  if (belongings.topics.empty()) return {};
  constexpr std::int16_t kFirstWithIds = 6;
  const auto version = cluster.version_of(controller, wire::ApiKey::DELETE_TOPICS);
  if (!version) return version.error();
  wire::DeleteTopicsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  for (const auto& [name, id] : belongings.topics | std::views::take(kBelongingsAtOnceMax)) {
    if (*version < kFirstWithIds) {
      request.topic_names.push_back(name);
    } else if (id.is_zero()) {
      request.topics.emplace_back().name = name;
    } else {
      request.topics.emplace_back().topic_id = id;
    }
  }
  const auto response = cluster.call<wire::DeleteTopicsResponse>(controller, request);
  if (!response) return response.error();
  for (const auto& result : response->responses) {
    const ErrorCode code = result.error_code;
    if (code != ErrorCode::NONE && code != ErrorCode::UNKNOWN_TOPIC_ID && code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return refused(code, "its topics",
                     fmt::format("Failed to delete its topic {}. {}", result.name.value_or(""),
                                 result.error_message.value_or("")));
  }
  return {};
}

OperationResult<> remove_groups(ClusterConnection& cluster, const std::string& broker,
                                const std::vector<std::string>& ids) {
  wire::DeleteGroupsRequest request;
  for (const std::string& id : ids | std::views::take(kBelongingsAtOnceMax)) request.groups_names.push_back(id);
  const auto response = cluster.call<wire::DeleteGroupsResponse>(broker, request);
  if (!response) return response.error();
  for (const auto& result : response->results) {
    const ErrorCode code = result.error_code;
    if (code != ErrorCode::NONE && code != ErrorCode::GROUP_ID_NOT_FOUND && code != ErrorCode::NON_EMPTY_GROUP)
      return refused(code, "its groups");
  }
  return {};
}

OperationResult<> remove_group_settings(ClusterConnection& cluster, const std::vector<std::string>& groups) {
  if (groups.empty()) return {};
  wire::AlterConfigsRequest request;
  for (const std::string& group : groups | std::views::take(kBelongingsAtOnceMax / 10))  // Each has several settings.
    request.resources.push_back({.resource_type = kGroupResource, .resource_name = group});
  const auto response = cluster.call<wire::AlterConfigsResponse>(operations::kAnyBroker, request);
  if (!response) return response.error();
  for (const auto& result : response->responses)
    if (result.error_code != ErrorCode::NONE) return refused(result.error_code, "the settings of its groups");
  return {};
}

OperationResult<> retire_transactional_ids(ClusterConnection& cluster, const std::string& broker,
                                           const std::vector<std::string>& ids) {
  for (const std::string& id : ids | std::views::take(kBelongingsAtOnceMax / 5)) {
    const wire::InitProducerIdRequest request{.transactional_id = id, .transaction_timeout_ms = kRetiredTimeoutMs};
    const auto response = cluster.call<wire::InitProducerIdResponse>(broker, request);
    if (!response) return response.error();
    if (response->error_code != ErrorCode::NONE && response->error_code != ErrorCode::CONCURRENT_TRANSACTIONS)
      return refused(response->error_code, "its transactional ids");
  }
  return {};
}

}  // namespace

std::string TenantBelongings::summary() const {
  const auto total = [](const ByCoordinator& names) {
    std::size_t count = 0;
    for (const auto& entry : names) count += entry.second.size();
    return count;
  };
  std::vector<std::string> parts;
  for (const auto& [count, what] :
       {std::pair(topics.size(), "topics"), std::pair(total(groups), "groups"),
        std::pair(kept_deletions.size(), "kept deletions"), std::pair(group_settings.size(), "settings of groups"),
        std::pair(total(transactional_ids), "transactional ids")}) {
    if (count > 0) parts.push_back(fmt::format("{} {}", count, what));
  }
  return join(parts, ", ");
}

OperationResult<UpstreamInventory> take_inventory(ClusterConnection& cluster, const std::set<std::string>& tenants) {
  const auto layout = operations::read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  UpstreamInventory inventory{.controller = std::string(layout->controller())};
  for (const std::string& tenant : tenants) inventory.tenants[tenant];
  for (const auto& [name, topic] : layout->topics) {
    if (auto* const owner = belongings_with(inventory, name)) owner->topics[name] = topic.id;
    if (topic.is_internal && !layout->leaders_of(topic)) inventory.gap = "a partition of " + name + " has no leader";
  }
  const auto unreachable = cluster.connect_all(layout->brokers);
  for (const auto& [id, broker] : layout->brokers) {
    OperationResult<> found = unreachable.contains(id) ? operations::unreachable(unreachable.at(id))
                                                       : find_groups(cluster, broker, inventory);
    if (found) found = find_transactional_ids(cluster, broker, inventory);
    if (!found) inventory.gap = found.error().to_string();
  }
  if (const auto found = find_group_settings(cluster, inventory); !found) inventory.gap = found.error().to_string();
  if (const auto found = find_kept_deletions(cluster, inventory); !found) inventory.gap = found.error().to_string();
  return inventory;
}

OperationResult<> remove_belongings(ClusterConnection& cluster, const std::string& controller,
                                    const TenantBelongings& belongings) {
  OperationResult<> outcome;
  // After a time-out the inventory is old, and the name may have another owner.
  const auto run = [&outcome](const auto& step) {
    if (!outcome && outcome.error().cause == operations::OperationError::Cause::unreachable) return;
    const OperationResult<> done = step();
    if (!done && (outcome || done.error().cause == operations::OperationError::Cause::unreachable)) outcome = done;
  };
  run([&] { return remove_topics(cluster, controller, belongings); });
  // While a protection keeps one of its topics, the others can still be undeleted.
  if (belongings.topics.empty()) run([&] { return purge_kept_deletions(cluster, belongings.kept_deletions); });
  for (const auto& entry : belongings.transactional_ids)
    run([&] { return retire_transactional_ids(cluster, entry.first, entry.second); });
  for (const auto& entry : belongings.groups) run([&] { return remove_groups(cluster, entry.first, entry.second); });
  run([&] { return remove_group_settings(cluster, belongings.group_settings); });
  return outcome;
}

}  // namespace muir::server
