#include "server/cli/commands/topic_verbs.h"

#include <memory>
#include <set>

#include <fmt/format.h>

#include "server/cli/target/time_option.h"
#include "server/client/admin/cluster.h"
#include "server/client/admin/hanging_transactions.h"
#include "server/client/admin/health.h"
#include "server/client/admin/record_deletion.h"
#include "server/client/admin/removal_preview.h"
#include "server/client/admin/topics.h"
#include "server/client/tiering/tiered_usage.h"
#include "wire/base/clock.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::ClusterConnection;
using operations::JsonResult;

struct TopicOptions {
  operations::NewTopic topic;
  std::vector<std::string> configs;
  bool includes_internal = false;
  bool is_confirmed = false;
  bool may_exist = false;
  std::optional<std::int32_t> partition;
  std::optional<std::int64_t> before_offset;
  std::string before_time;
  std::string accepted;
  bool has_all_records = false;
};

std::vector<Column> with_replicas(std::vector<Column> columns) {
  columns.insert(columns.end(),
                 {{"PARTITION", "partition"}, {"LEADER", "leader"}, {"REPLICAS", "replicas"}, {"ISR", "isr"}});
  return columns;
}

void show_topics(const json::value& result, Report& report) {
  report.add_table(result.at("topics"), {{"TOPIC", "name"},
                                         {"PARTITIONS", "partition_count"},
                                         {"REPLICATION-FACTOR", "replication_factor"},
                                         {"UNDER-REPLICATED", "under_replicated_count"},
                                         {"OFFLINE", "offline_count"},
                                         {"STATE", "status"}});
}

void show_topic(const json::value& result, Report& report) {
  report.add_fields(result, {{"Topic", "name"},
                             {"Id", "id"},
                             {"Replication factor", "replication_factor"},
                             {"Size", "size_bytes", bytes_text},
                             {"Configuration", "configs"}});
  if (const json::value* const tiered = result.as_object().if_contains("tiered")) {
    report.add_fields(*tiered, {{"Local", "local_bytes", bytes_text},
                                {"Remote", "remote_bytes", bytes_text},
                                {"Upload lag", "upload_lag_bytes", bytes_text},
                                {"Upload lag in segments", "upload_lag_segments"},
                                {"Upload lag in seconds", "upload_lag_seconds"}});
  }
  std::vector<Column> columns = with_replicas({});
  columns.insert(columns.end(), {{"START-OFFSET", "start_offset"},
                                 {"END-OFFSET", "end_offset"},
                                 {"SIZE", "size_bytes", bytes_text},
                                 {"STATE", "status"}});
  report.add_table(result.at("partitions"), columns);
}

void show_created(const json::value& result, Report& report) {
  if (result.as_object().contains("existed"))
    return report.add_sentence(fmt::format("The topic {} exists, and was not changed.", cell_text(result.at("name"))));
  report.add_sentence(fmt::format("Created the topic {}: partitions {}, replication factor {}.",
                                  cell_text(result.at("name")), cell_text(result.at("partition_count")),
                                  cell_text(result.at("replication_factor"))));
}

void show_deleted_topics(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Deleted the topic {}.", cell_text(result.at("name"))));
}

void show_grown(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("The topic {} now has {} partitions.", cell_text(result.at("name")),
                                  cell_text(result.at("partition_count"))));
}

JsonResult create(ClusterConnection& cluster, TopicOptions& options) {
  auto configs = parse_assignments(options.configs);
  if (!configs) return configs.error();
  options.topic.configs = std::move(*configs);
  JsonResult created = create_topic(cluster, options.topic);
  if (!options.may_exist || created.error().code != wire::ErrorCode::TOPIC_ALREADY_EXISTS) return created;
  return json::object{{"name", options.topic.name}, {"existed", true}};
}

JsonResult remove_records(ClusterConnection& cluster, const TopicOptions& options) {
  using Before = operations::RecordDeletion::Before;
  operations::RecordDeletion deletion{
      .topic = options.topic.name, .value = options.before_offset.value_or(0), .is_dry_run = !options.is_confirmed};
  if (deletion.value < 0) return operations::invalid_argument("--before-offset needs a number from 0.");
  if (options.partition) deletion.partitions.insert(*options.partition);
  if (options.has_all_records) deletion.before = Before::end;
  if (!options.before_time.empty()) {
    const auto time = read_time_option(options.before_time);
    if (!time) return operations::invalid_argument(time.error().message);
    if (*time > system_clock().wall_ms())
      return operations::invalid_argument("--before-time is in the future. To delete all records, give --all.");
    deletion.before = Before::time;
    deletion.value = *time;
  }
  return delete_records(cluster, deletion);
}

void show_deleted_records(const json::value& result, Report& report) {
  report.add_table(result.at("offsets"),
                   {{"PARTITION", "partition"}, {"OLD-START", "old_offset"}, {"NEW-START", "new_offset"}});
  if (!result.at("is_dry_run").as_bool()) return report.add_sentence("Deleted the records.");
  report.add_sentence(cell_text(result.at("removal").at("text")) +
                      " Nothing was changed. Add --yes to delete the records.");
}

void show_aborted(const json::value& result, Report& report) {
  const json::value& transactions = result.at("transactions");
  if (transactions.as_array().empty()) return report.add_sentence("No transaction hangs in this topic.");
  report.add_table(transactions,
                   {{"PARTITION", "partition"}, {"PRODUCER-ID", "producer_id"}, {"FIRST-OFFSET", "first_offset"}});
  report.add_sentence(result.at("is_dry_run").as_bool() ? "Nothing was changed. Add --yes to abort these transactions."
                                                        : "Aborted these transactions.");
}

int exit_code_of_abort(const json::value& result) {
  return result.at("transactions").as_array().empty() ? Verbs::kDone : exit_code_of_preview(result);
}

JsonResult remove_topics(ClusterConnection& cluster, const TopicOptions& options) {
  if (options.is_confirmed) return delete_topic(cluster, options.topic.name, options.accepted);
  const auto removal = preview_topic_deletion(cluster, options.topic.name, options.accepted);
  if (!removal) return removal.error();
  return operations::invalid_argument(cell_text(removal->at("text")) + " Add --yes to do it.");
}

void show_cluster(const json::value& result, Report& report) {
  report.add_fields(result, {{"Cluster id", "cluster_id"}});
  report.add_table(result.at("brokers"), {{"BROKER", "id"},
                                          {"HOST", "host"},
                                          {"PORT", "port"},
                                          {"RACK", "rack"},
                                          {"FENCED", "is_fenced"},
                                          {"STATE", "status"}});
  if (const json::value& quorum = result.at("quorum"); !quorum.is_null()) {
    report.add_fields(
        quorum,
        {{"Quorum leader", "leader_id"}, {"Leader epoch", "leader_epoch"}, {"High watermark", "high_watermark"}});
    for (const auto& [title, key] : {std::pair("VOTER", "voters"), std::pair("OBSERVER", "observers")}) {
      if (quorum.at(key).as_array().empty()) continue;
      report.add_table(quorum.at(key), {{title, "id"},
                                        {"DIRECTORY-ID", "directory_id"},
                                        {"LOG-END-OFFSET", "log_end_offset"},
                                        {"LAG", "lag"},
                                        {"STATE", "status"}});
    }
  }
  report.add_table(result.at("features"), {{"FEATURE", "name"},
                                           {"LEVEL", "level"},
                                           {"SUPPORTED-MIN", "supported_min"},
                                           {"SUPPORTED-MAX", "supported_max"}});
}

std::string healthy_text(const json::value& state) {
  return state == "healthy" ? "yes" : state == "degraded" ? "no" : "unknown";
}

void show_health(const json::value& result, Report& report) {
  report.add_fields(result, {{"Healthy", "state", healthy_text,
                              [](const json::value& health) { return !health.at("is_healthy").as_bool(); }},
                             {"Brokers", "broker_count"},
                             {"Missing brokers", "missing_brokers"},
                             {"Active controller", "has_active_controller"},
                             {"Missing controllers", "missing_controllers"},
                             {"Topics", "topic_count"},
                             {"Partitions", "partition_count"},
                             {"Offline", "offline_count"},
                             {"Below minimum", "below_minimum_count"},
                             {"Under-replicated", "under_replicated_count"},
                             {"Moving", "moving_count"}});
  if (!result.at("is_healthy").as_bool()) report.add_sentence(reason_text(result.at("status")));
  if (!result.at("partitions").as_array().empty())
    report.add_table(result.at("partitions"), with_replicas({{"STATE", "status"}, {"TOPIC", "topic"}}));
  if (const json::value& tenants = result.at("tenant_problems"); !tenants.as_array().empty())
    report.add_table(tenants, {{"TENANT", "tenant"}, {"PROBLEM", "problem"}});
  const json::array& troubles = result.at("troubles").as_array();
  if (troubles.empty()) return;
  report.add_table(troubles, {{"TROUBLE", "kind"},
                              {"BROKER", "broker_id"},
                              {"SUBJECT", "subject"},
                              {"SECONDS", "seconds"},
                              {"MESSAGE", "message"}});
  std::set<std::string> explained;
  for (const json::value& trouble : troubles)
    if (explained.insert(cell_text(trouble.at("kind"))).second)
      report.add_fields(trouble, {{"Trouble", "kind"}, {"Effect", "effect"}, {"Remedy", "remedy"}});
}

void show_log_dirs(const json::value& result, Report& report) {
  report.add_table(result.at("log_dirs"), {{"BROKER", "broker_id"},
                                           {"PATH", "path"},
                                           {"REPLICAS", "replica_count"},
                                           {"SIZE", "size_bytes", bytes_text},
                                           {"USABLE", "usable_bytes", bytes_text},
                                           {"TOTAL", "total_bytes", bytes_text},
                                           {"CORDONED", "is_cordoned"},
                                           {"ERROR", "error"},
                                           {"STATE", "status"}});
}

}  // namespace

void add_topic_verbs(Verbs& verbs, const Command& topic) {
  const auto options = std::make_shared<TopicOptions>();
  const auto add_with_name = [&](Verb verb) {
    const Command command = verbs.add(topic, std::move(verb));
    command.add("NAME", options->topic.name, "Name of the topic").required().not_empty();
    return command;
  };
  verbs
      .add(topic, {"list", "List the topics", "muir topic list --internal",
                   [options](ClusterConnection& cluster) { return list_topics(cluster, options->includes_internal); },
                   show_topics})
      .add_flag("--internal", options->includes_internal, "Include internal topics, such as __consumer_offsets");
  add_with_name(
      {"describe", "Show the partitions of a topic with their replicas, offsets and sizes",
       "muir topic describe orders",
       [options](ClusterConnection& cluster) { return describe_topic_with_tiers(cluster, options->topic.name); },
       show_topic});

  const Command creation =
      add_with_name({"create", "Create a topic", "muir topic create orders -p 6 -r 3 -c retention.ms=86400000",
                     [options](ClusterConnection& cluster) { return create(cluster, *options); }, show_created});
  creation.add("-p,--partitions", options->topic.partition_count, "Number of partitions; default: the cluster's");
  creation.add("-r,--replication-factor", options->topic.replication_factor,
               "Replicas per partition; default: the cluster's");
  creation.add("-c,--config", options->configs, "KEY=VALUE, a setting of the topic; may be repeated").take_one_value();

  creation.add_flag("--if-not-exists", options->may_exist, "Succeed without a change if the topic exists");
  const Command trimming =
      add_with_name({"delete-records", "Delete the oldest records of a topic",
                     "muir topic delete-records orders --before-time 7d --yes",
                     [options](ClusterConnection& cluster) { return remove_records(cluster, *options); },
                     show_deleted_records, Verb::Effect::destructive, exit_code_of_preview});
  trimming.add("-p,--partition", options->partition, "Only in this partition").not_empty();
  trimming.add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be deleted");
  const Command records = trimming.add_group("Records", 1, 1);
  records.add("--before-offset", options->before_offset, "Those before this offset").not_empty();
  records.add("--before-time", options->before_time, "Those before " + kTimeForms).not_empty();
  records.add_flag("--all", options->has_all_records, "All");
  const Command deletion =
      add_with_name({"delete", "Delete a topic with its records", "muir topic delete orders --yes",
                     [options](ClusterConnection& cluster) { return remove_topics(cluster, *options); },
                     show_deleted_topics, Verb::Effect::destructive});
  deletion.add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be deleted");
  const Command growth = add_with_name(
      {"add-partitions", "Add partitions to a topic; this changes the partition that a key is written to",
       "muir topic add-partitions orders --total 12",
       [options](ClusterConnection& cluster) {
         return add_partitions(cluster, options->topic.name, options->topic.partition_count, options->accepted);
       },
       show_grown});
  growth.add("--total", options->topic.partition_count, "Number of partitions afterwards").required();
  for (const Command& command : {deletion, growth})
    command.add("--accept", options->accepted, "coordinator-state: do it also to the topic of a coordinator");
  add_with_name({"abort-hanging", "Abort the open transactions of a topic that no coordinator knows",
                 "muir topic abort-hanging orders --yes",
                 [options](ClusterConnection& cluster) {
                   return abort_hanging_transactions(cluster, options->topic.name, !options->is_confirmed);
                 },
                 show_aborted, Verb::Effect::destructive, exit_code_of_abort})
      .add_flag("--yes", options->is_confirmed, "Do it; without this, only list them");
}

void add_cluster_verbs(Verbs& verbs, const Command& cluster) {
  verbs.add(cluster, {"describe", "Show the brokers, the metadata quorum and the features", "muir cluster describe",
                      operations::describe_cluster_with_states, show_cluster});
  verbs.add(cluster,
            {"health", "Show missing brokers, troubles, and partitions with problems; exit with 4 if there are any",
             "muir cluster health", operations::check_cluster_health, show_health});
  verbs.add(cluster, {"log-dirs", "Show the log directories with their sizes; JSON also lists each replica",
                      "muir cluster log-dirs --output json", operations::describe_log_dirs, show_log_dirs});
}

}  // namespace muir::server
