#include <limits>

#include "server/admin/console/api_call.h"
#include "server/client/admin/cluster.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/group_lags.h"
#include "server/client/admin/groups.h"
#include "server/client/admin/health.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/reassignments.h"
#include "server/client/admin/record_deletion.h"
#include "server/client/admin/removal_preview.h"
#include "server/client/admin/replica_sizes.h"
#include "server/client/admin/time_argument.h"
#include "server/client/admin/topics.h"
#include "server/client/admin/traffic.h"
#include "server/client/admin/transactions.h"
#include "server/client/links/deletion_client.h"
#include "server/client/tiering/tiered_usage.h"
#include "server/config/keys/documentation.h"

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

JsonResult ask(ApiCall& call, std::string_view verb, DeletionQuery query = {}) {
  query.tenant = call.arguments.text("tenant").value_or("");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return ask_about_deletions(call.cluster, verb, query);
}

void reject_seconds(ApiArguments& arguments, const char* name, std::optional<std::int64_t> time_ms) {
  if (!error_about_seconds(time_ms.value_or(0)).empty())
    arguments.reject(name, "is in 1970, because it counts milliseconds. If it is in seconds, append 000");
}

JsonResult undelete(ApiCall& call) {
  ApiArguments& arguments = call.arguments;
  const auto since_ms = arguments.integer("since_ms", 0, INT64_MAX);
  reject_seconds(arguments, "since_ms", since_ms);
  return ask(call, "undelete",
             {.topic = arguments.text("name").value_or(""),
              .id = arguments.text("id").value_or(""),
              .since_ms = since_ms.value_or(-1),
              .new_name = arguments.text("new_name").value_or(""),
              .accepts_loss = arguments.boolean("accept_loss").value_or(false),
              .accepted = arguments.text("accept").value_or("")});
}

JsonResult add_partitions(ApiCall& call) {
  const auto count = call.arguments.integer("partition_count", 1, kPartitionsMax);
  if (!count) call.arguments.reject("partition_count", "is required");
  const std::string accepted = call.arguments.text("accept").value_or("");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::add_partitions(call.cluster, call.name, static_cast<std::int32_t>(*count), accepted);
}

JsonResult delete_topic(ApiCall& call) {
  const std::string accepted = call.arguments.text("accept").value_or("");
  const bool is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  if (!is_dry_run) return operations::delete_topic(call.cluster, call.name, accepted);
  const JsonResult removal = operations::preview_topic_deletion(call.cluster, call.name, accepted);
  if (!removal) return removal.error();
  return json::object{{"name", call.name}, {"removal", *removal}};
}

// Adds the default and the description of each key that this node knows.
template <ResourceType Type>
JsonResult describe_configs(operations::ClusterConnection& cluster, const std::string& name) {
  auto described = operations::describe_configs(cluster, {Type, name}, operations::ConfigScope::all);
  if (!described) return described;
  for (json::value& value : described->as_object()["configs"].as_array()) {
    json::object& config = value.as_object();
    const std::string key_name(config["name"].as_string());
    const ConfigKey* const key = Type == ResourceType::topic ? find_topic_key(key_name) : find_broker_key(key_name);
    const bool has_default = key != nullptr && key->has_default() && key->default_text.data() != nullptr;
    const std::string_view text = documentation(static_cast<server::ResourceType>(Type), key_name);
    config["default"] = has_default ? operations::json_text(key->default_text) : json::value();
    config["description"] = text.empty() ? json::value() : operations::json_text(text);
  }
  return described;
}

template <ResourceType Type>
JsonResult alter_configs(ApiCall& call) {
  const operations::ConfigChanges changes = call.arguments.texts("configs");
  if (changes.empty()) call.arguments.reject("configs", "is required");
  const bool is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  JsonResult result = operations::alter_configs(call.cluster, {Type, call.name}, changes, "", is_dry_run);
  if (!result || !is_dry_run) return result;
  const JsonResult removal = operations::preview_config_change(call.cluster, {Type, call.name}, changes);
  if (!removal) return removal.error();
  result->as_object()["removal"] = *removal;
  return result;
}

std::int64_t read_offset_or_time(ApiArguments& arguments, bool is_time) {
  const auto value = arguments.integer("value", 0, kOffsetMax);
  if (!value) arguments.reject("value", "is required");
  if (is_time) reject_seconds(arguments, "value", value);
  return value.value_or(0);
}

void read_target(ApiArguments& arguments, operations::OffsetReset& reset) {
  using enum operations::OffsetReset::Target;
  const std::string target = arguments.required_text("to");
  if (target == "earliest" || target == "latest") {
    reset.target = target == "earliest" ? earliest : latest;
  } else if (target == "offset" || target == "time") {
    reset.target = target == "offset" ? offset : time;
    reset.value = read_offset_or_time(arguments, target == "time");
  } else {
    arguments.reject("to", "must be earliest, latest, offset or time");
  }
}

JsonResult reset_offsets(ApiCall& call) {
  operations::OffsetReset reset{.group_id = call.name};
  const auto partitions = call.arguments.partitions("partitions");
  if (const auto topic = call.arguments.text("topic"))
    reset.topics[*topic] = partitions;
  else if (!partitions.empty())
    call.arguments.reject("topic", "is required with partitions");
  read_target(call.arguments, reset);
  reset.is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::reset_offsets(call.cluster, reset);
}

JsonResult delete_records(ApiCall& call) {
  using Before = operations::RecordDeletion::Before;
  operations::RecordDeletion deletion{.topic = call.name, .partitions = call.arguments.partitions("partitions")};
  const std::string before = call.arguments.required_text("before");
  if (before == "end") {
    deletion.before = Before::end;
  } else if (before == "offset" || before == "time") {
    deletion.before = before == "offset" ? Before::offset : Before::time;
    deletion.value = read_offset_or_time(call.arguments, before == "time");
  } else {
    call.arguments.reject("before", "must be end, offset or time");
  }
  deletion.is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::delete_records(call.cluster, deletion);
}

JsonResult read_traffic(ApiCall& call) {
  const std::int64_t after_ms = call.arguments.integer("after", 0, kOffsetMax).value_or(0);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  if (!call.settings.tenant.empty())
    return operations::refused(wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "",
                               "Only the operator sees the traffic of brokers. Use topic-rates.");
  return operations::read_cluster_traffic(call.cluster, after_ms);
}

JsonResult list_transactions(ApiCall& call) {
  constexpr std::int64_t kTransactionsMax = 1000;
  const std::int64_t limit = call.arguments.integer("limit", 1, kTransactionsMax).value_or(kTransactionsMax);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::list_transactions(call.cluster, static_cast<std::size_t>(limit));
}

template <auto Operation>
JsonResult with_optional_topic(ApiCall& call) {
  const auto topic = call.arguments.text("topic");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return Operation(call.cluster, topic);
}

constexpr ApiRoute kClusterRoutes[] = {
    {"GET", "cluster", without_arguments<operations::describe_cluster_with_states>},
    {"GET", "cluster/health", without_arguments<operations::check_cluster_health>},
    {"GET", "cluster/traffic", read_traffic},
    {"GET", "reassignments", without_arguments<operations::list_reassignments>},
    {"GET", "transactions", list_transactions},
    {"GET", "log-dirs", without_arguments<operations::describe_log_dirs>},
    {"GET", "brokers/*/configs", without_arguments<describe_configs<ResourceType::broker>>},
    {"PATCH", "brokers/*/configs", alter_configs<ResourceType::broker>},
    {"GET", "topics", without_arguments<list_all_topics>},
    {"POST", "topics", create_topic},
    {"GET", "topics/*", without_arguments<operations::describe_topic_with_tiers>},
    {"DELETE", "topics/*", delete_topic},
    {"POST", "topics/*/partitions", add_partitions},
    {"GET", "topics/*/configs", without_arguments<describe_configs<ResourceType::topic>>},
    {"PATCH", "topics/*/configs", alter_configs<ResourceType::topic>},
    {"DELETE", "topics/*/records", delete_records},
    {"GET", "deletions", [](ApiCall& call) { return ask(call, "deleted"); }},
    {"DELETE", "deletions/*", [](ApiCall& call) { return ask(call, "purge", {.id = call.name}); }},
    {"POST", "undelete", undelete},
    {"GET", "protections", [](ApiCall& call) { return ask(call, "protected"); }},
    {"PUT", "protections/*", [](ApiCall& call) { return ask(call, "protect", {call.name}); }},
    {"DELETE", "protections/*", [](ApiCall& call) { return ask(call, "unprotect", {call.name}); }},
    {"GET", "topic-sizes", without_arguments<operations::list_topic_sizes>},
    {"GET", "topic-rates", with_optional_topic<operations::list_topic_rates>},
    {"GET", "group-lags", with_optional_topic<operations::list_group_lags>},
    {"GET", "groups", without_arguments<operations::list_groups>},
    {"GET", "groups/*", without_arguments<operations::describe_group>},
    {"DELETE", "groups/*", without_arguments<operations::delete_group>},
    {"POST", "groups/*/offsets", reset_offsets},
};

}  // namespace

std::span<const ApiRoute> cluster_routes() { return kClusterRoutes; }

}  // namespace muir::server::console
