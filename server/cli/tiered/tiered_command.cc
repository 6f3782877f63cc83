#include "server/cli/tiered/tiered_command.h"

#include <memory>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/cli/commands/report.h"
#include "server/cli/commands/terminal.h"
#include "server/cli/tiered/node_restore.h"
#include "server/cli/tiered/store_changes.h"
#include "server/cli/tiered/store_check.h"
#include "server/process/start/configuration_file.h"

namespace muir::server {
namespace {

struct TieredArguments {
  ConfigurationSource source;
  StoreChangeOptions change;
  bool removes_orphans = false;
  RestoreOptions restore;
};

void add_store_options(const Command& command, ConfigurationSource& source) {
  command.add("FILE", source.file, "The node's server.properties, with the settings of the store");
  command.add("--env-config", source.env_config,
              "Read settings from the environment variables of this container image: {apache,confluent,bitnami,auto}");
  command.add("--override", source.overrides, "KEY=VALUE, overrides all other settings; may be repeated")
      .take_one_value();
}

void add_topic_option(const Command& command, std::vector<std::string>& topics) {
  command.add("--topic", topics, "Name or id of a topic; may be repeated; default: all").take_one_value();
}

ConfigResult<TieredStore> open_configured_store(const ConfigResult<LoadedConfiguration>& loaded) {
  if (!loaded) return loaded.error();
  if (!is_tiering_enabled(loaded->config)) {
    return invalid_config(
        "The settings have no tiered storage. Name the node's server.properties, or add --override "
        "muir.tiered.url=URL.");
  }
  return open_tiered_store(loaded->config);
}

void show_store_findings(const boost::json::value& result, Report& report) {
  const boost::json::value& missing = result.at("missing");
  const boost::json::value& orphaned = result.at("orphaned");
  for (const char* const list : {"missing", "unlisted"}) {
    if (result.at(list).as_array().empty()) continue;
    report.add_table(result.at(list), {{"TOPIC", "topic"},
                                       {"PARTITION", "partition"},
                                       {"START-OFFSET", "start_offset"},
                                       {"LAST-OFFSET", "last_offset"},
                                       {"PROBLEM", "problem"}});
  }
  if (!orphaned.as_array().empty()) {
    report.add_table(orphaned, {{"ORPHANED-OBJECT", "name"}, {"SIZE", "size_bytes", bytes_text}, {"REASON", "reason"}});
  }
  report.add_sentence(fmt::format("Checked {}: segments {}, missing or damaged {}, orphaned objects {}.",
                                  cell_text(result.at("store")), cell_text(result.at("segment_count")),
                                  missing.as_array().size(), orphaned.as_array().size()));
  if (const auto& late = result.at("late"); !late.as_array().empty())
    report.add_table(late, {{"LATE-PARTITION", "partition"}, {"PROBLEM", "problem"}});
  const boost::json::value& lag = result.at("upload_lag_seconds");
  if (lag.is_null()) {
    report.add_sentence("It is unknown which records of tiered topics a restore would lack.");
  } else if (lag == 0) {
    report.add_sentence("All records of tiered topics are uploaded.");
  } else {
    report.add_sentence(
        fmt::format("A restore would lack records of tiered topics from the last {} s.", cell_text(lag)));
  }
  if (const auto& count = result.at("unverified_count"); count != 0)
    report.add_sentence(fmt::format(
        "The records of {} segments are not verified. That needs --read-records and their keys.", cell_text(count)));
  if (const auto& count = result.at("foreign_count"); count != 0)
    report.add_sentence(fmt::format("{} further segments do not belong to this cluster.", cell_text(count)));
  for (const boost::json::value& name : result.at("not_restored").as_array())
    report.add_sentence(fmt::format("A restore would not bring back {}.", cell_text(name)));
}

void show_store_result(const boost::json::value& result, Report& report) {
  if (result.as_object().contains("missing")) show_store_findings(result, report);
  if (const auto* const outcome = result.as_object().if_contains("outcome")) report.add_sentence(cell_text(*outcome));
}

operations::JsonResult only_check(operations::ClusterConnection& cluster, const TieredStore& store,
                                  const StoreChangeOptions& options) {
  auto found = check_tiered_store(cluster, store, options.check);
  if (!found) return found.error();
  return boost::json::value(std::move(found->report));
}

operations::JsonResult run_with_store(operations::ClusterConnection& cluster, const TieredArguments& arguments,
                                      decltype(&only_check) run) {
  const auto loaded = load_configuration(arguments.source);
  const auto store = open_configured_store(loaded);
  if (!store) return operations::invalid_argument(store.error().message);
  if (const auto url = loaded->config.value("muir.tiered.url"); url && (run != only_check || arguments.removes_orphans))
    if (const auto used = check_brokers_use(cluster, *url); !used) return used.error();
  StoreChangeOptions options = arguments.change;
  options.orphan_age_min = std::chrono::milliseconds(std::stoll(*loaded->config.value("muir.tiered.orphan.delay.ms")));
  return (arguments.removes_orphans ? remove_orphans : run)(cluster, *store, options);
}

int run_restore(const TieredArguments& arguments) {
  const auto loaded = load_configuration(arguments.source);
  const auto store = open_configured_store(loaded);
  if (!store) return fail(store.error().message);
  const auto done = restore_node(loaded->config, *store, arguments.restore);
  return done ? 0 : fail(escape_controls(done.error().message));
}

}  // namespace

void add_tiered_command(Verbs& verbs, const Command& program) {
  const auto arguments = std::make_shared<TieredArguments>();
  const Command tiered =
      program.add_command("tiered", "Check and manage the tiered store, or restore a cluster from it");
  tiered.require_command();

  StoreChangeOptions& change = arguments->change;
  const auto add_verb = [&](const std::string& name, const char* description, decltype(&only_check) run) {
    const Command command = verbs.add(
        tiered,
        {name, description, "muir tiered " + name + " server.properties -b localhost:9092",
         [arguments, run](operations::ClusterConnection& cluster) { return run_with_store(cluster, *arguments, run); },
         show_store_result});
    add_store_options(command, arguments->source);
    command.add_flag("--execute", change.executes, "Make the change; without this, only say what would be done");
    return command;
  };
  const Command check =
      add_verb("check", "Find missing, damaged and orphaned objects in the store of a running cluster", only_check);
  const Command rebuild =
      add_verb("rebuild", "Add the segments in the store that the cluster's metadata lacks", rebuild_metadata);
  for (const Command& command : {check, rebuild}) {
    add_topic_option(command, change.check.topics);
    command.add_flag("--read-records", change.check.reads_records, "Also download all segments and verify each batch");
  }
  check.add_flag("--remove-orphans", arguments->removes_orphans, "Remove this cluster's old orphaned objects");
  rebuild.add_flag("--accept-loss", change.accepts_loss, "Also delete the segments that are missing or damaged");
  add_verb("release", "Stop uploads and deletions, before the objects are copied to another store", release_store);
  const Command take_over =
      add_verb("take-over", "Make a cluster the owner of its objects, after a restore or a move", take_over_store);
  take_over.add_flag("--accept-loss", change.accepts_loss, "Do it although the store or the cluster lacks segments");
  take_over.add_flag("--force", change.ignores_running_owner, "Do it although the old cluster may still run");

  const Command restore = tiered.add_command("restore", "Put a lost cluster on a newly formatted node");
  RestoreOptions& options = arguments->restore;
  add_store_options(restore, arguments->source);
  add_topic_option(restore, options.topics);
  restore.add("--lineage", options.lineage, "The cluster to restore, if the store has several").not_empty();
  restore.add("--replicas", options.replicas, "Brokers of the restored partitions: ID,...; default: this node")
      .not_empty();
  restore.add_flag("--accept-loss", options.accepts_loss, "Leave out damaged segments, and the records before a gap");
  restore.add_flag("--execute", options.executes, "Do it; without this, only say what would be done");
  restore.set_example("muir tiered restore server.properties --replicas 1,2,3");
  restore.set_action([arguments] { return run_restore(*arguments); });
}

}  // namespace muir::server
