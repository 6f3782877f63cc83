#include "server/client/admin/topics.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/cluster_view.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/replica_sizes.h"
#include "server/client/connection/cluster_layout.h"
#include "server/metadata/state/system_topics.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kDeleteByNameVersionMax = 5;

std::int64_t replication_factor_of(const TopicLayout& topic) {
  return topic.partitions.empty() ? 0 : std::ssize(topic.partitions.begin()->second.replicas);
}

std::vector<PartitionKey> keys_of(const std::string& name, const TopicLayout& topic, std::int32_t first = 0) {
  std::vector<PartitionKey> keys;
  for (const auto& [index, partition] : topic.partitions)
    if (index >= first) keys.emplace_back(name, index);
  return keys;
}

// Adds "status", which is that of the most urgent partition, and the counts of partitions with faults.
void add_topic_status(const ClusterView& view, const std::string& name, json::object& row) {
  Judgement worst{"in sync"};
  std::int64_t under_replicated = 0, offline = 0;
  for (const auto& [index, partition] : view.layout.topics.at(name).partitions) {
    const Judgement status = view.judge({name, index});
    under_replicated += partition.is_under_replicated() && status.state != kMovingState ? 1 : 0;
    offline += status.state == kOfflineState ? 1 : 0;
    if (status.state == kOfflineState) worst = status;
    worst.worsen(status);
  }
  row["status"] = worst.to_json();
  for (const auto& [key, count] : {std::pair("under_replicated_count", under_replicated), {"offline_count", offline}}) {
    row[key] = count;
    view.count_figure(count).add_to(row, key);
  }
}

json::value read_own_configs(ClusterConnection& cluster, const std::string& name, json::array& warnings) {
  const auto described = describe_configs(cluster, {ConfigResource::Type::topic, name}, ConfigScope::own);
  if (!described) {
    add_warnings(warnings, {described.error()});
    return nullptr;
  }
  json::object configs;
  for (const json::value& config : described->at("configs").as_array())
    configs[config.at("name").as_string()] = config.at("value");
  return configs;
}

// Returns the only result of a response, unless it is an error.
template <class Result>
OperationResult<const Result*> only_result(const std::vector<Result>& results, const std::string& name) {
  if (results.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, "topic " + name);
  if (results[0].error_code != ErrorCode::NONE)
    return refused(results[0].error_code, "topic " + name, results[0].error_message);
  return results.data();
}

// Waits until the topic has `count` partitions, and those from `first` on serve requests.  Returns warnings, because
// the change itself has succeeded.
json::array await_leaders(ClusterConnection& cluster, const std::string& name, std::int32_t first, std::int32_t count) {
  const auto ready = cluster.retry("the leaders of topic " + name, [&]() -> OperationResult<> {
    OperationError not_ready =
        refused(ErrorCode::LEADER_NOT_AVAILABLE, "", fmt::format("Not all partitions of {} have a leader yet.", name));
    const auto layout = read_layout(cluster, std::vector{name});
    if (!layout) return layout.error();
    const auto topic = layout->topic(name);
    if (!topic) return topic.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ? not_ready : topic.error();
    if (std::ssize((*topic)->partitions) < count) return not_ready;
    const auto ends = read_offsets(cluster, *layout, keys_of(name, **topic, first), kLatestTimestamp);
    if (ends.errors.empty()) return {};
    return ends.errors[0].code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ? not_ready : ends.errors[0];
  });
  json::array warnings;
  if (!ready) add_warnings(warnings, {ready.error()});
  return warnings;
}

}  // namespace

JsonResult list_topics(ClusterConnection& cluster, bool includes_internal) {
  const auto view = ClusterView::read(cluster, std::nullopt);
  if (!view) return view.error();
  json::array topics, warnings;
  for (const auto& [name, topic] : view->layout.topics) {
    if (topic.is_internal && !includes_internal) continue;
    json::object row{{"name", json_text(name)},
                     {"id", topic.id.to_string()},
                     {"is_internal", topic.is_internal},
                     {"is_system", find_system_topic(name) != nullptr || name == "_schemas"},
                     {"partition_count", std::ssize(topic.partitions)},
                     {"replication_factor", replication_factor_of(topic)}};
    add_topic_status(*view, name, row);
    topics.push_back(std::move(row));
  }
  add_warnings(warnings, view->errors);
  return json::object{{"topics", std::move(topics)}, {"warnings", std::move(warnings)}};
}

JsonResult describe_topic(ClusterConnection& cluster, const std::string& name) {
  const auto view = ClusterView::read(cluster, std::vector{name});
  if (!view) return view.error();
  const auto found = view->layout.topic(name);
  if (!found) return found.error();
  const TopicLayout& topic = **found;
  json::array warnings;
  add_warnings(warnings, view->errors);
  ClusterLayout layout = view->layout;
  for (const std::int32_t id : view->silent_brokers) layout.brokers.erase(id);  // Each of them causes only one wait.
  const auto starts = read_offsets(cluster, layout, keys_of(name, topic), kEarliestTimestamp);
  const auto ends = read_offsets(cluster, layout, keys_of(name, topic), kLatestTimestamp);
  add_warnings(warnings, starts.errors);
  add_warnings(warnings, ends.errors);
  const auto sizes = read_replica_sizes(cluster, layout, SizedReplicas::leaders, warnings);
  json::array partitions;
  Figure offset_count;
  for (const auto& [index, partition] : topic.partitions) {
    const std::int64_t start = starts.of({name, index}), end = ends.of({name, index});
    offset_count += Figure::exact_or_unknown(start < 0 ? -1 : end - start, "A leader has not told its offsets.");
    partitions.push_back(json::object{{"partition", index},
                                      {"status", view->judge({name, index}).to_json()},
                                      {"leader", json_known(partition.leader)},
                                      {"leader_epoch", json_known(partition.leader_epoch)},
                                      {"replicas", json_numbers(partition.replicas)},
                                      {"isr", json_numbers(partition.isr)},
                                      {"offline_replicas", json_numbers(partition.offline_replicas)},
                                      {"start_offset", json_known(start)},
                                      {"end_offset", json_known(end)},
                                      {"size_bytes", json_known(sizes.of({name, index}, partition.leader))}});
  }
  json::object described{{"name", json_text(name)},
                         {"id", topic.id.to_string()},
                         {"is_internal", topic.is_internal},
                         {"replication_factor", replication_factor_of(topic)},
                         {"configs", read_own_configs(cluster, name, warnings)}};
  add_topic_status(*view, name, described);
  offset_count.add_to(described, "offset_count");
  const Figure size = sizes.of_leaders(name, topic);
  (size.is_exact() ? size : Figure::exact_or_unknown(-1, size.reason())).add_to(described, "size_bytes");
  described["partitions"] = std::move(partitions);
  described["warnings"] = std::move(warnings);
  return described;
}

JsonResult create_topic(ClusterConnection& cluster, const NewTopic& topic) {
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  wire::CreateTopicsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  request.topics.push_back({topic.name, topic.partition_count, topic.replication_factor});
  for (const auto& [key, value] : topic.configs) request.topics[0].configs.push_back({key, value});
  cluster.report_progress("Creating topic " + topic.name);
  const auto response = cluster.call<wire::CreateTopicsResponse>(layout->controller(), request);
  if (!response) return response.error();
  const auto result = only_result(response->topics, topic.name);
  if (!result) return result.error();
  // The response has no numbers if the principal may not describe the topic's configuration.
  const std::int32_t count = std::max((*result)->num_partitions, topic.partition_count);
  return json::object{
      {"name", json_text(topic.name)},
      {"id", (*result)->topic_id.to_string()},
      {"partition_count", json_known(count)},
      {"replication_factor", json_known(std::max((*result)->replication_factor, topic.replication_factor))},
      {"warnings", await_leaders(cluster, topic.name, 0, count)}};
}

// A coordinator finds a group or a transaction by the number of partitions, so more of them lose state too.
OperationResult<> check_keeps_coordinator_state(const std::string& name, std::string_view accepted) {
  if (!accepted.empty() && accepted != kCoordinatorStateFinding)
    return invalid_argument(fmt::format("The only finding that can be accepted here is {}.", kCoordinatorStateFinding));
  const SystemTopic* const topic = find_system_topic(name);
  if (topic == nullptr || topic->is_guarded() || !accepted.empty()) return {};
  return refused(ErrorCode::POLICY_VIOLATION, "",
                 fmt::format("All groups or transactions in {} would lose their state, such as their offsets. To do it "
                             "anyway, give the command --accept {}.",
                             name, kCoordinatorStateFinding));
}

JsonResult delete_topic(ClusterConnection& cluster, const std::string& name, std::string_view accepted) {
  if (const auto checked = check_keeps_coordinator_state(name, accepted); !checked) return checked.error();
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  const wire::DeleteTopicsRequest request{.topic_names = {name}, .timeout_ms = cluster.broker_timeout_ms()};
  cluster.report_progress("Deleting topic " + name);
  const auto response =
      cluster.call<wire::DeleteTopicsResponse>(layout->controller(), request, kDeleteByNameVersionMax);
  if (!response) return response.error();
  if (const auto result = only_result(response->responses, name); !result) return result.error();
  return json::object{{"name", json_text(name)}};
}

JsonResult add_partitions(ClusterConnection& cluster, const std::string& name, std::int32_t partition_count,
                          std::string_view accepted) {
  if (const auto checked = check_keeps_coordinator_state(name, accepted); !checked) return checked.error();
  const auto layout = read_layout(cluster, std::vector{name});
  if (!layout) return layout.error();
  const auto topic = layout->topic(name);
  if (!topic) return topic.error();
  wire::CreatePartitionsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  request.topics.push_back({name, partition_count, std::nullopt});
  cluster.report_progress("Adding partitions to topic " + name);
  const auto response = cluster.call<wire::CreatePartitionsResponse>(layout->controller(), request);
  if (!response) return response.error();
  if (const auto result = only_result(response->results, name); !result) return result.error();
  const auto first_new = static_cast<std::int32_t>((*topic)->partitions.size());
  return json::object{{"name", json_text(name)},
                      {"partition_count", partition_count},
                      {"warnings", await_leaders(cluster, name, first_new, partition_count)}};
}

}  // namespace muir::server::operations
