#include "server/client/doctor/examination.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <set>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/admin/broker_troubles.h"
#include "server/client/admin/cluster.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/connections.h"
#include "server/client/admin/group_lags.h"
#include "server/client/admin/health.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/tenants.h"
#include "server/client/admin/whole_view.h"
#include "server/client/balancer/cluster_state.h"
#include "server/client/doctor/client_file.h"
#include "server/client/doctor/rules.h"
#include "server/client/doctor/shared_tenants.h"
#include "server/client/links/link_client.h"
#include "server/client/status/link_judgement.h"
#include "server/client/tiering/tiered_usage.h"
#include "server/config/tenant_resource.h"
#include "server/metadata/calls/kafka_probe.h"
#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"

namespace muir::server::doctor {
namespace {

namespace json = boost::json;
using operations::ClusterConnection;
using operations::ConfigResource;
using operations::json_text;
using operations::OperationError;
using operations::OperationResult;

constexpr std::int32_t kDiskPercentMax = 85;  // The rule full-disk names this number.
constexpr const char* kSeverityNames[] = {"error", "warning", "advice"};
constexpr const char* kKindNames[] = {"cluster", "broker", "topic", "client", "tenant", "link", "group"};

// Returns by how many seconds the clock of each broker differs from the median.  Other brokers than Muir's are absent.
std::map<balancer::BrokerId, std::int64_t> read_clock_errors(ClusterConnection& cluster,
                                                             const balancer::ClusterState& state) {
  std::map<balancer::BrokerId, std::int64_t> errors;
  std::vector<std::int64_t> all{0};
  const wire::DescribeClusterRequest request = clock_request();
  for (const auto& [id, address] : state.layout.brokers) {
    const auto response = cluster.call<wire::DescribeClusterResponse>(address, request, 0);
    if (!response) continue;
    if (const auto time_ms = clock_in(*response)) all.push_back(errors[id] = *time_ms / 1000 - std::time(nullptr));
  }
  std::ranges::sort(all);
  const auto is_nearer = [](std::int64_t one, std::int64_t other) { return std::abs(one) < std::abs(other); };
  for (auto& [id, error] : errors) error -= std::min(all[(all.size() - 1) / 2], all[all.size() / 2], is_nearer);
  return errors;
}

// Returns an empty text if there are none.  A broker of an earlier release rejects the call, and those clients too.
std::string describe_old_clients(ClusterConnection& cluster, std::string_view address) {
  constexpr std::int32_t kNamedClientsMax = 3;
  const auto listed = operations::list_old_clients_of(cluster, address, kNamedClientsMax);
  if (!listed || listed->at("clients").as_array().empty()) return "";
  std::string text = fmt::format("uses: {}", listed->at("total").as_int64());
  for (const json::value& one : listed->at("clients").as_array()) {
    text += fmt::format(", client.id={} host={} api={}", json::serialize(one.at("client_id")),
                        json::serialize(one.at("host")), json::serialize(one.at("api")));
  }
  return text;
}

// Collects the facts.  What may not be read is left out, with a warning.
class Examination {
 public:
  OperationResult<> add_client(const std::string& file) {
    std::vector<std::string> warnings;
    auto client = read_client_subject(file, warnings);
    if (!client) return operations::invalid_argument(client.error().message);
    for (const std::string& warning : warnings) errors_.push_back(operations::invalid_argument(warning));
    subjects_.push_back(std::move(*client));
    return {};
  }

  OperationResult<> add_cluster(ClusterConnection& cluster) {
    auto health = operations::HealthFacts::read(cluster);
    if (!health) return health.error();
    const operations::ClusterView& view = health->view;
    errors_.insert(errors_.end(), health->errors.begin(), health->errors.end());
    facts_.lacks_active_controller = health->has_active_controller == false;
    facts_.missing_controllers.assign(health->missing_controllers.begin(), health->missing_controllers.end());
    const auto whole = operations::check_sees_all_topics(cluster);
    if (!whole) errors_.push_back(whole.error());
    is_partial_ = !whole || !view.silent_brokers.empty() || !health->knows_troubles;
    if (!facts_.lacks_active_controller && view.silent_brokers.empty()) read_state(cluster);
    state_.layout = view.layout;
    state_.missing_brokers = health->missing_brokers();
    for (const balancer::BrokerId id : view.silent_brokers) state_.layout.brokers.erase(id);
    silent_count_ = facts_.lacks_active_controller ? 0 : std::ssize(view.silent_brokers);
    troubles_ = std::move(health->troubles);
    if (view.silent_brokers.empty()) add_groups(cluster);
    add_facts(cluster);
    if (health->is_of_tenant) facts_.voter_count = 0;
    add_tenants(cluster);
    add_links(cluster);
    auto clock_errors = read_clock_errors(cluster, state_);
    if (!clock_errors.empty()) add_losses(cluster);
    for (const auto& [id, address] : state_.layout.brokers) {
      const bool is_muir = clock_errors.contains(id);
      add_broker(cluster, id, clock_errors[id]);
      if (is_muir) subjects_.back().problem = describe_old_clients(cluster, address);
      // A broker describes its own keys only if they are set.
      auto& values = subjects_.back().settings.values;
      if (health->is_of_tenant) subjects_.back().has_full_disk = false;
      if (is_muir && !values.empty() && !health->is_of_tenant) values.emplace("muir.undelete.retention.ms", "0");
    }
    if (has_tenants_) add_shared_trust(cluster);
    for (const auto& [name, topic] : state_.layout.topics)
      if (auto added = add_topic(cluster, view, name); !added) return added;
    add_tiers(cluster);
    return {};
  }

  json::value result() const {
    json::array findings;
    bool is_healthy = !is_partial_ && troubles_.empty();
    for (const json::value& trouble : troubles_) {
      findings.push_back(
          json::object{{"rule", trouble.at("kind")},
                       {"severity", "error"},
                       {"kind", "broker"},
                       {"subjects", json::array(1, json_text(std::to_string(trouble.at("broker_id").as_int64())))},
                       {"evidence", operations::trouble_text(trouble)},
                       {"reason", trouble.at("effect")},
                       {"cure", trouble.at("remedy")}});
    }
    for (const Finding& finding : apply_rules(subjects_, facts_)) {
      const Rule& rule = *finding.rule;
      is_healthy = is_healthy && rule.severity == Severity::advice;
      json::array names;
      for (const std::string& name : finding.subjects) names.push_back(json_text(name));
      findings.push_back(json::object{{"rule", json_text(rule.id)},
                                      {"severity", kSeverityNames[static_cast<std::size_t>(rule.severity)]},
                                      {"kind", kKindNames[static_cast<std::size_t>(finding.kind)]},
                                      {"subjects", std::move(names)},
                                      {"evidence", json_text(finding.evidence)},
                                      {"reason", json_text(rule.reason)},
                                      {"cure", json_text(rule.cure)}});
    }
    json::array warnings;
    operations::add_warnings(warnings, errors_);
    json::object result{
        {"is_healthy", is_healthy}, {"findings", std::move(findings)}, {"warnings", std::move(warnings)}};
    if (!tiered_topics_.empty()) result["tiered_topics"] = tiered_topics_;
    return result;
  }

 private:
  // Needs the active controller, which knows the reassignments.
  void read_state(ClusterConnection& cluster) {
    auto state = balancer::read_cluster_state(cluster, kDiskPercentMax);
    if (!state) return errors_.push_back(state.error());
    state_ = std::move(*state);
  }

  void add_facts(ClusterConnection& cluster) {
    std::set<std::string> racks;
    for (const auto& [id, broker] : state_.load.brokers) {
      if (broker.rack.empty())
        ++facts_.brokers_without_rack;
      else
        racks.insert(broker.rack);
    }
    facts_.rack_count = std::ssize(racks);
    facts_.missing_brokers.assign(state_.missing_brokers.begin(), state_.missing_brokers.end());
    facts_.broker_count = std::ssize(state_.layout.brokers) + std::ssize(state_.missing_brokers) + silent_count_;
    facts_.has_reassignments = !state_.reassignments.empty();
    facts_.has_offsets_topic = state_.layout.topics.contains("__consumer_offsets");
    facts_.has_transactions_topic = state_.layout.topics.contains("__transaction_state");
    for (const auto& move : balancer::plan_balance(state_.load, {})) facts_.unbalanced_bytes += move.copied_bytes();
    const auto described = operations::describe_cluster(cluster);
    if (!described) return errors_.push_back(described.error());
    if (const auto* quorum = described->at("quorum").if_object())
      facts_.voter_count = std::ssize(quorum->at("voters").as_array());
    subjects_.push_back({Subject::Kind::cluster, std::string(described->at("cluster_id").as_string())});
  }

  void add_tenants(ClusterConnection& cluster) {
    for (const std::string_view selection : {kTenantsWithProblems, kUnlimitedTenants, kOpenTenants}) {
      const auto found = operations::find_tenants(cluster, state_.layout, selection);
      if (!found) return errors_.push_back(found.error());
      for (const auto& [name, text] : *found) {
        subjects_.push_back({.kind = Subject::Kind::tenant,
                             .name = name,
                             .problem = selection == kTenantsWithProblems ? text : "",
                             .is_unlimited = selection == kUnlimitedTenants,
                             .is_open = selection == kOpenTenants,
                             .has_unenforced_acls = selection == kOpenTenants && text != "0"});
      }
    }
    has_tenants_ = true;
  }

  void add_shared_trust(ClusterConnection& cluster) {
    const auto found = find_shared_trust(cluster, state_.layout, facts_.broker);
    if (!found) return errors_.push_back(found.error());
    subjects_.insert(subjects_.end(), found->begin(), found->end());
  }

  void add_links(ClusterConnection& cluster) {
    const auto first = state_.layout.topics.lower_bound(link_topic_name(""));
    if (first == state_.layout.topics.end() || !first->first.starts_with(link_topic_name(""))) return;
    const auto links = operations::LinkClient(cluster).list();
    if (!links) return errors_.push_back(links.error());
    for (const LinkStatus& link : *links)
      add_judged(Subject::Kind::link, link.name, operations::judge_link(link).to_json());
  }

  void add_groups(ClusterConnection& cluster) {
    const auto listed = operations::list_group_lags(cluster, std::nullopt);
    if (!listed) return errors_.push_back(listed.error());
    for (const json::value& group : listed->at("groups").as_array())
      add_judged(Subject::Kind::group, group.at("group_id").as_string(), group.at("status"));
  }

  void add_judged(Subject::Kind kind, std::string_view name, const json::value& status) {
    subjects_.push_back({.kind = kind,
                         .name = std::string(name),
                         .state = std::string(status.at("state").as_string()),
                         .problem = std::string(status.at("reason").as_string())});
  }

  // A tenant, and a broker of an earlier release, do not get or know the call.
  void add_losses(ClusterConnection& cluster) {
    auto losses = operations::LinkClient(cluster).losses();
    if (losses) facts_.lost_by_restore = std::move(losses->lost.by_restore);
    if (losses && losses->has_standby) facts_.lost_by_failover = std::move(losses->lost.by_standby);
  }

  // Returns no settings if they cannot be read.  The error is then the last of `errors_`.
  std::optional<Settings> read_settings(ClusterConnection& cluster, const ConfigResource& resource) {
    cluster.report_progress("Reading the configuration of " + resource.name);
    const auto described = operations::describe_configs(cluster, resource, operations::ConfigScope::all);
    if (!described) {
      errors_.push_back(described.error());
      return std::nullopt;
    }
    Settings settings;
    for (const json::value& config : described->at("configs").as_array())
      if (const auto* value = config.at("value").if_string())
        settings.values.emplace(std::string(config.at("name").as_string()), std::string(*value));
    return settings;
  }

  void add_broker(ClusterConnection& cluster, balancer::BrokerId id, std::int64_t clock_error_seconds) {
    Subject broker{Subject::Kind::broker, std::to_string(id)};
    broker.settings = read_settings(cluster, {ConfigResource::Type::broker, broker.name}).value_or(Settings());
    if (facts_.broker.values.empty()) facts_.broker = broker.settings;
    if (!broker.settings.values.empty()) facts_.retentions.insert(retention_of(broker.settings));
    const auto load = state_.load.brokers.find(id);
    broker.has_full_disk = load != state_.load.brokers.end() && load->second.room_bytes.value_or(0) < 0;
    broker.clock_error_seconds = clock_error_seconds;
    subjects_.push_back(std::move(broker));
  }

  // Fails if the cluster does not respond, which would otherwise take a timeout for each topic.
  OperationResult<> add_topic(ClusterConnection& cluster, const operations::ClusterView& view,
                              const std::string& name) {
    auto settings = read_settings(cluster, {ConfigResource::Type::topic, name});
    if (!settings && errors_.back().cause == OperationError::Cause::unreachable) return errors_.back();
    Subject topic{Subject::Kind::topic, name, std::move(settings).value_or(Settings())};
    for (const auto& [index, partition] : view.layout.topics.at(name).partitions) {
      const auto [state, level, reason] = view.judge({name, index});
      if (level == operations::Judgement::Level::unknown) is_partial_ = true;
      if (state == operations::kOfflineState) ++topic.offline_partitions;
      if (state == operations::kBelowMinimumState) ++topic.partitions_below_minimum;
      if (state == operations::kUnderReplicatedState) ++topic.under_replicated_partitions;
      if (state == operations::kMovingState) continue;
      if (state_.reassignments.contains({name, index})) continue;  // Its replicas are the old and the new ones.
      const auto replicas = std::ssize(partition.replicas);
      if (topic.replication_factor == 0 || replicas < topic.replication_factor) topic.replication_factor = replicas;
      if (is_in_one_rack(partition.replicas)) ++topic.single_rack_partitions;
    }
    subjects_.push_back(std::move(topic));
    return {};
  }

  void add_tiers(ClusterConnection& cluster) {
    std::vector<std::string> names;
    std::map<std::string_view, Subject*> topics;
    for (Subject& subject : subjects_) {
      if (subject.kind != Subject::Kind::topic || subject.settings.text("remote.storage.enable") != "true") continue;
      names.push_back(subject.name);
      topics[subject.name] = &subject;
    }
    tiered_topics_ = operations::list_tiered_usage(cluster, names, errors_).as_array();
    for (const json::value& usage : tiered_topics_) {
      const auto topic = topics.find(usage.at("name").as_string());
      const std::int64_t* const lag = usage.at("largest_lag_segments").if_int64();
      if (topic != topics.end() && lag != nullptr) topic->second->upload_lag_segments = *lag;
    }
  }

  bool is_in_one_rack(const std::vector<balancer::BrokerId>& replicas) const {
    const auto& brokers = state_.load.brokers;
    return replicas.size() > 1 && std::ranges::all_of(replicas, [&](balancer::BrokerId id) {
             return brokers.contains(id) && brokers.at(id).rack == brokers.at(replicas.front()).rack;
           });
  }

  balancer::ClusterState state_;
  ClusterFacts facts_;
  bool has_tenants_ = false;  // The broker describes them to this client.
  json::array tiered_topics_;
  json::array troubles_;
  bool is_partial_ = false;
  std::int64_t silent_count_ = 0;  // Brokers that neither respond nor are known to be down.
  std::vector<Subject> subjects_;
  std::vector<OperationError> errors_;
};

}  // namespace

operations::JsonResult examine(ClusterConnection* cluster, const std::string& client_file) {
  Examination examination;
  if (!client_file.empty())
    if (const auto added = examination.add_client(client_file); !added) return added.error();
  if (cluster != nullptr)
    if (const auto added = examination.add_cluster(*cluster); !added) return added.error();
  return examination.result();
}

}  // namespace muir::server::doctor
