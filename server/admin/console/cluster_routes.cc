#include <limits>

#include "server/admin/console/api_call.h"
#include "server/client/admin/cluster.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/groups.h"
#include "server/client/admin/topics.h"
#include "server/client/tiering/tiered_usage.h"

namespace muir::server::console {
namespace {

using operations::JsonResult;
using ResourceType = operations::ConfigResource::Type;

constexpr std::int32_t kPartitionsMax = std::numeric_limits<std::int32_t>::max();
constexpr std::int16_t kReplicasMax = std::numeric_limits<std::int16_t>::max();
constexpr std::int64_t kOffsetMax = std::numeric_limits<std::int64_t>::max();

JsonResult list_all_topics(operations::ClusterConnection& cluster) { return operations::list_topics(cluster, true); }

JsonResult create_topic(ApiCall& call) {
  ApiArguments& arguments = call.arguments;
  operations::NewTopic topic;
  topic.name = arguments.required_text("name");
  topic.partition_count =
      static_cast<std::int32_t>(arguments.integer("partition_count", 1, kPartitionsMax).value_or(-1));
  topic.replication_factor =
      static_cast<std::int16_t>(arguments.integer("replication_factor", 1, kReplicasMax).value_or(-1));
  for (const auto& [key, value] : arguments.texts("configs"))
    if (value) topic.configs[key] = *value;
  if (auto valid = arguments.finish(); !valid) return valid.error();
  return operations::create_topic(call.cluster, topic);
}

JsonResult add_partitions(ApiCall& call) {
  const auto count = call.arguments.integer("partition_count", 1, kPartitionsMax);
  if (!count) call.arguments.reject("partition_count", "is required");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::add_partitions(call.cluster, call.name, static_cast<std::int32_t>(*count));
}

template <ResourceType Type>
JsonResult describe_configs(operations::ClusterConnection& cluster, const std::string& name) {
  return operations::describe_configs(cluster, {Type, name}, operations::ConfigScope::all);
}

template <ResourceType Type>
JsonResult alter_configs(ApiCall& call) {
  const operations::ConfigChanges changes = call.arguments.texts("configs");
  if (changes.empty()) call.arguments.reject("configs", "is required");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::alter_configs(call.cluster, {Type, call.name}, changes);
}

void read_target(ApiArguments& arguments, operations::OffsetReset& reset) {
  using enum operations::OffsetReset::Target;
  const std::string target = arguments.required_text("to");
  if (target == "earliest" || target == "latest") {
    reset.target = target == "earliest" ? earliest : latest;
  } else if (target == "offset" || target == "time") {
    reset.target = target == "offset" ? offset : time;
    const auto value = arguments.integer("value", 0, kOffsetMax);
    if (!value) arguments.reject("value", "is required");
    reset.value = value.value_or(0);
  } else {
    arguments.reject("to", "must be earliest, latest, offset or time");
  }
}

JsonResult reset_offsets(ApiCall& call) {
  operations::OffsetReset reset{.group_id = call.name};
  if (const auto topic = call.arguments.text("topic")) reset.topics.try_emplace(*topic);
  read_target(call.arguments, reset);
  reset.is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::reset_offsets(call.cluster, reset);
}

constexpr ApiRoute kClusterRoutes[] = {
    {"GET", "cluster", without_arguments<operations::describe_cluster>},
    {"GET", "cluster/health", without_arguments<operations::check_cluster_health>},
    {"GET", "log-dirs", without_arguments<operations::describe_log_dirs>},
    {"GET", "brokers/*/configs", without_arguments<describe_configs<ResourceType::broker>>},
    {"PATCH", "brokers/*/configs", alter_configs<ResourceType::broker>},
    {"GET", "topics", without_arguments<list_all_topics>},
    {"POST", "topics", create_topic},
    {"GET", "topics/*", without_arguments<operations::describe_topic_with_tiers>},
    {"DELETE", "topics/*", without_arguments<operations::delete_topic>},
    {"POST", "topics/*/partitions", add_partitions},
    {"GET", "topics/*/configs", without_arguments<describe_configs<ResourceType::topic>>},
    {"PATCH", "topics/*/configs", alter_configs<ResourceType::topic>},
    {"GET", "groups", without_arguments<operations::list_groups>},
    {"GET", "groups/*", without_arguments<operations::describe_group>},
    {"DELETE", "groups/*", without_arguments<operations::delete_group>},
    {"POST", "groups/*/offsets", reset_offsets},
};

}  // namespace

std::span<const ApiRoute> cluster_routes() { return kClusterRoutes; }

}  // namespace muir::server::console
