#include "server/client/admin/health.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/client/admin/broker_troubles.h"
#include "server/client/admin/cluster.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/metadata_quorum.h"
#include "server/client/admin/tenants.h"
#include "server/client/admin/whole_view.h"
#include "server/config/tenant_resource.h"

namespace muir::server::operations {
namespace {

using enum Judgement::Level;

OperationResult<HealthFacts> read_with_quorum(ClusterConnection& cluster, const OperationResult<QuorumState>& quorum,
                                              const std::optional<std::vector<std::string>>& topics) {
  HealthFacts facts;
  if (quorum) {
    facts.has_active_controller = true;
    for (const auto& voter : quorum->current_voters)
      if (judge_quorum_member(*quorum, voter).is_fault()) facts.missing_controllers.insert(voter.replica_id);
  } else if (means_no_controller(quorum.error())) {
    facts.has_active_controller = false;
    facts.errors.push_back(unreachable("No active controller responds, so the leaders and ISRs may be outdated."));
  } else if (quorum.error().code != wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED) {
    facts.errors.push_back(quorum.error());
  }
  auto view = ClusterView::read(cluster, topics, facts.has_active_controller == false);
  if (!view) return view.error();
  facts.view = std::move(*view);
  std::ranges::copy(facts.view.errors, std::back_inserter(facts.errors));
  std::vector<OperationError> errors;
  facts.troubles = read_troubles(cluster, facts.view.layout, facts.view.silent_brokers, errors, &facts.is_of_tenant);
  if (facts.is_of_tenant) facts.has_active_controller.reset();  // The quorum of a tenant is made up.
  for (const OperationError& failure : errors) {
    // With Describe on the cluster, which the quorum needs too, the rejection has the kinds of the troubles.
    const bool is_denied = failure.code == wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    if (!is_denied || !quorum) facts.knows_troubles = false;
    if (!is_denied) facts.errors.push_back(failure);
  }
  return facts;
}

// The partitions of a cluster by their states.
struct PartitionSurvey {
  explicit PartitionSurvey(const ClusterView& view) {
    for (const auto& [name, topic] : view.layout.topics)
      for (const auto& [index, partition] : topic.partitions) add({name, index}, partition, view.judge({name, index}));
    std::ranges::stable_sort(unusual, {}, [](const auto& one) { return one.first; });
  }

  void add(const PartitionKey& key, const PartitionLayout& partition, const Judgement& status) {
    ++count;
    ++counts[status.state];
    if (status.level == ok) return;
    level = std::min(level, status.level);
    if (status.state == "unknown") return;
    const json::object row{{"topic", json_text(key.first)},          {"partition", key.second},
                           {"leader", json_known(partition.leader)}, {"replicas", json_numbers(partition.replicas)},
                           {"isr", json_numbers(partition.isr)},     {"status", status.to_json()}};
    unusual.emplace_back(std::pair(status.level, status.state != kOfflineState), row);
    if (status.state == kOfflineState) offline.push_back(row);
    if (partition.is_under_replicated() && status.state != kMovingState) under_replicated.push_back(row);
  }

  std::int64_t count_of(std::string_view state) const {
    const auto found = counts.find(state);
    return found == counts.end() ? 0 : found->second;
  }

  std::int64_t count = 0;
  std::map<std::string, std::int64_t, std::less<>> counts;
  Judgement::Level level = ok;
  std::vector<std::pair<std::pair<Judgement::Level, bool>, json::object>> unusual;
  json::array offline, under_replicated;
};

Judgement judge_cluster(const HealthFacts& facts, const PartitionSurvey& partitions, const ConfigMap& tenant_problems) {
  Judgement status{"healthy"};
  const auto degrade = [&status](bool is_so, Judgement::Level level, std::string reason) {
    if (is_so) status.worsen({"degraded", level, std::move(reason)});
  };
  degrade(facts.has_active_controller == false, error, "There is no active controller.");
  degrade(!partitions.offline.empty(), error, "Partitions are offline.");
  degrade(partitions.count_of(kBelowMinimumState) > 0, error, "Partitions reject writes with acks=all.");
  for (const auto& [id, address] : facts.view.layout.brokers) {
    const Judgement broker = facts.judge_broker(id);
    degrade(broker.is_fault(), broker.level, fmt::format("Broker {}: {}", id, broker.reason));
  }
  degrade(!facts.missing_brokers().empty(), warning, "Brokers are down.");
  degrade(!facts.missing_controllers.empty(), warning, "Controllers are down.");
  degrade(partitions.level == warning, warning, "Replicas are not in sync.");
  degrade(!tenant_problems.empty(), warning, "Tenants have problems.");
  return status;
}

void add_counts(const HealthFacts& facts, const PartitionSurvey& partitions, const OperationResult<>& whole,
                json::object& health) {
  const auto add = [&](const char* key, std::int64_t count, Figure figure) {
    if (!whole) figure += Figure::exact_or_unknown(-1, whole.error().message);
    health[key] = count;
    figure.add_to(health, key);
  };
  const std::int64_t topic_count = std::ssize(facts.view.layout.topics);
  add("topic_count", topic_count, Figure::exact_or_unknown(topic_count, ""));
  add("partition_count", partitions.count, Figure::exact_or_unknown(partitions.count, ""));
  for (const auto& [key, count] : {std::pair("offline_count", std::ssize(partitions.offline)),
                                   std::pair("below_minimum_count", partitions.count_of(kBelowMinimumState)),
                                   std::pair("under_replicated_count", std::ssize(partitions.under_replicated)),
                                   std::pair("moving_count", partitions.count_of(kMovingState))})
    add(key, count, facts.view.count_figure(count));
}

}  // namespace

OperationResult<HealthFacts> HealthFacts::read(ClusterConnection& cluster,
                                               const std::optional<std::vector<std::string>>& topics) {
  // Otherwise an address at which nothing responds would count as a missing controller.
  if (const auto reached = cluster.version_of(kAnyBroker, wire::ApiKey::METADATA); !reached) return reached.error();
  cluster.report_progress("Waiting for the active controller");
  return read_with_quorum(cluster, read_quorum(cluster), topics);
}

Judgement HealthFacts::judge_broker(std::int32_t id) const {
  BrokerFacts broker{!view.layout.brokers.contains(id),
                     !view.silent_brokers.contains(id),
                     has_active_controller == false,
                     {},
                     knows_troubles};
  for (const json::value& trouble : troubles)
    if (trouble.at("broker_id") == id) broker.troubles.emplace_back(trouble.at("kind").as_string());
  return operations::judge_broker(broker);
}

std::set<std::int32_t> HealthFacts::missing_brokers() const {
  std::set<std::int32_t> missing;
  if (has_active_controller == false) missing = view.silent_brokers;
  for (const auto& [name, topic] : view.layout.topics)
    for (const auto& [index, partition] : topic.partitions)
      for (const std::int32_t replica : partition.replicas)
        if (!view.layout.brokers.contains(replica)) missing.insert(replica);
  return missing;
}

JsonResult check_cluster_health(ClusterConnection& cluster) {
  auto facts = HealthFacts::read(cluster);
  if (!facts) return facts.error();
  PartitionSurvey partitions(facts->view);
  const auto problems = find_tenants(cluster, facts->view.layout, kTenantsWithProblems);
  json::array tenants, unusual, warnings;
  for (const auto& [name, problem] : problems ? *problems : ConfigMap())
    tenants.push_back(json::object{{"tenant", json_text(name)}, {"problem", json_text(problem)}});
  for (auto& [rank, row] : partitions.unusual) unusual.push_back(std::move(row));
  const auto whole = check_sees_all_topics(cluster);
  const bool is_partial = !whole || !facts->view.silent_brokers.empty() || !facts->knows_troubles;
  Judgement status = judge_cluster(*facts, partitions, problems ? *problems : ConfigMap());
  if (!whole) status.worsen({"unknown", unknown, whole.error().message});
  if (is_partial || partitions.level == unknown) status.worsen({"unknown", unknown, "Not everything could be read."});
  if (!problems) add_warnings(warnings, {problems.error()});
  add_warnings(warnings, facts->errors);
  if (!whole) warnings.push_back(json_text(whole.error().message));
  const std::set<std::int32_t> missing = facts->missing_brokers();
  const auto& has_controller = facts->has_active_controller;
  json::object health{
      {"status", status.to_json()},
      {"is_healthy", status.level == ok},
      {"state", status.state},
      {"is_partial", is_partial},
      {"broker_count", std::ssize(facts->view.layout.brokers)},
      {"missing_brokers", json::array(missing.begin(), missing.end())},
      {"has_active_controller", has_controller ? json::value(*has_controller) : json::value()},
      {"missing_controllers", json::array(facts->missing_controllers.begin(), facts->missing_controllers.end())}};
  if (has_controller == false)
    Figure(std::ssize(facts->view.layout.brokers), Figure::State::old, "No controller fences brokers.")
        .add_to(health, "broker_count");
  if (has_controller != true)
    Figure::exact_or_unknown(-1, "No controller has described the quorum.").add_to(health, "missing_controllers");
  add_counts(*facts, partitions, whole, health);
  health["partitions"] = std::move(unusual);
  health["offline_partitions"] = std::move(partitions.offline);
  health["under_replicated_partitions"] = std::move(partitions.under_replicated);
  health["tenant_problems"] = std::move(tenants);
  health["troubles"] = std::move(facts->troubles);
  health["warnings"] = std::move(warnings);
  return health;
}

JsonResult describe_cluster_with_states(ClusterConnection& cluster) {
  if (const auto reached = cluster.version_of(kAnyBroker, wire::ApiKey::METADATA); !reached) return reached.error();
  const auto quorum = read_quorum(cluster);
  const auto facts = read_with_quorum(cluster, quorum, std::vector<std::string>());
  if (!facts) return facts.error();
  auto described = describe_cluster(cluster, quorum);
  if (!described) return described;
  for (json::value& broker : described->at("brokers").as_array())
    broker.as_object()["status"] = facts->judge_broker(broker.at("id").to_number<std::int32_t>()).to_json();
  json::array& warnings = described->at("warnings").as_array();
  if (facts->has_active_controller == false) warnings.clear();  // The error names the broker that has forwarded it.
  add_warnings(warnings, facts->errors);
  return described;
}

}  // namespace muir::server::operations
