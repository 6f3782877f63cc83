#include "server/client/admin/cluster_view.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>

#include "server/client/admin/configs.h"
#include "server/client/admin/metadata_quorum.h"
#include "wire/base/java_integer.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"

namespace muir::server::operations {
namespace {

// A broker learns of the end of a move a little later than the controller.
constexpr std::chrono::milliseconds kMetadataDelay{200};

template <class Predicate>
std::vector<std::string> topics_with(const ClusterLayout& layout, const Predicate& matches) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : layout.topics)
    if (std::ranges::any_of(topic.partitions, [&](const auto& one) { return matches(one.second); }))
      names.push_back(name);
  return names;
}

}  // namespace

OperationResult<ClusterView> ClusterView::read(ClusterConnection& cluster,
                                               const std::optional<std::vector<std::string>>& topics,
                                               bool lacks_controller) {
  auto layout = read_layout(cluster, topics);
  if (!layout) return layout.error();
  const auto failures = cluster.connect_all(layout->brokers);
  // A broker that hangs may have been fenced during its time-out.
  if (!failures.empty()) layout = read_layout(cluster, topics);
  if (!layout) return layout.error();
  ClusterView view;
  view.layout = std::move(*layout);
  view.lacks_controller_ = lacks_controller;
  for (const auto& [id, reason] : failures) {
    if (!view.layout.brokers.contains(id)) continue;
    view.silent_brokers.insert(id);
    view.errors.push_back(unreachable(fmt::format("Broker {} does not respond: {}", id, reason)));
  }
  if (!lacks_controller && !view.silent_brokers.empty()) {
    const auto quorum = read_quorum(cluster);
    view.lacks_controller_ = !quorum && means_no_controller(quorum.error());
  }
  view.read_minimums(cluster, topics_with(view.layout, std::mem_fn(&PartitionLayout::is_under_replicated)));
  // The request for the moves would wait for a controller that may have ended with the silent brokers.
  if (!lacks_controller && view.silent_brokers.empty())
    view.read_moves(cluster, topics_with(view.layout, std::bind_front(&ClusterView::may_be_moving, &view)));
  return view;
}

// A move to a broker that does not run is a fault.
bool ClusterView::may_be_moving(const PartitionLayout& partition) const {
  const auto runs = [this](std::int32_t id) { return layout.brokers.contains(id) && !silent_brokers.contains(id); };
  return partition.is_under_replicated() && partition.offline_replicas.empty() &&
         std::ranges::all_of(partition.replicas, runs);
}

void ClusterView::read_minimums(ClusterConnection& cluster, const std::vector<std::string>& topics) {
  if (topics.empty()) return;
  wire::DescribeConfigsRequest request;
  for (const std::string& name : topics) {
    request.resources.push_back({static_cast<std::int8_t>(ConfigResource::Type::topic), name,
                                 std::vector<std::string_view>{"min.insync.replicas"}});
  }
  const auto response = cluster.call<wire::DescribeConfigsResponse>(kAnyBroker, request);
  if (!response) return;
  for (const auto& result : response->results)
    for (const auto& config : result.configs)
      if (const auto minimum = parse_number<std::int64_t>(config.value.value_or("")))
        isr_minimums_.emplace(result.resource_name, *minimum);
}

void ClusterView::read_moves(ClusterConnection& cluster, const std::vector<std::string>& topics) {
  if (topics.empty()) return;
  const wire::ListPartitionReassignmentsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  const auto response = cluster.call<wire::ListPartitionReassignmentsResponse>(kAnyBroker, request);
  if (!response || response->error_code != wire::ErrorCode::NONE) return;
  auto& adding = adding_.emplace();
  for (const auto& topic : response->topics)
    for (const auto& one : topic.partitions)
      adding[PartitionKey(topic.name, one.partition_index)] = one.adding_replicas;
  // A move may have ended between the two requests, and the next one may have begun.
  std::this_thread::sleep_for(kMetadataDelay);
  const auto later = read_layout(cluster, topics);
  for (const std::string& name : later ? topics : std::vector<std::string>()) {
    for (auto& [index, partition] : layout.topics.at(name).partitions) {
      const PartitionLayout* const now = later->find({name, index});
      if (now == nullptr || !partition.is_under_replicated()) continue;
      for (const std::int32_t id : now->replicas)
        if (std::ranges::count(partition.replicas, id) == 0) adding[{name, index}].push_back(id);
      partition = *now;
    }
  }
}

Judgement ClusterView::judge(const PartitionKey& key) const {
  const PartitionLayout& partition = *layout.find(key);
  PartitionFacts facts{partition.leader, partition.replicas, partition.isr, {}, {}, lacks_controller_};
  if (const auto minimum = isr_minimums_.find(key.first); minimum != isr_minimums_.end())
    facts.isr_min = minimum->second;
  if (adding_ || !may_be_moving(partition)) facts.adding.emplace();
  if (adding_ && adding_->contains(key) && may_be_moving(partition)) facts.adding = adding_->at(key);
  return judge_partition(facts, silent_brokers);
}

Figure ClusterView::count_figure(std::int64_t count) const {
  if (lacks_controller_) return {count, Figure::State::at_least, "No active controller responds."};
  return {count, silent_brokers.empty() ? Figure::State::exact : Figure::State::at_least, "A broker does not respond."};
}

OperationResult<> check_coordinators(const ClusterLayout& layout, const std::string& topic, std::string_view subjects) {
  const auto found = layout.topic(topic);
  if (!found || layout.leaders_of(**found)) return {};
  return refused(wire::ErrorCode::COORDINATOR_NOT_AVAILABLE, "",
                 fmt::format("Some {} are missing, because a partition of {} has no leader.", subjects, topic));
}

}  // namespace muir::server::operations
