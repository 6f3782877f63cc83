#include "server/cli/tiered/tiered_command.h"

#include <memory>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/cli/commands/report.h"
#include "server/cli/commands/terminal.h"
#include "server/cli/tiered/node_restore.h"
#include "server/cli/tiered/store_check.h"
#include "server/process/configuration_file.h"

namespace muir::server {
namespace {

struct TieredArguments {
  ConfigurationSource source;
  StoreCheckOptions check;
  RestoreOptions restore;
};

void add_store_options(const Command& command, ConfigurationSource& source, std::vector<std::string>& topics) {
  command.add("FILE", source.file, "The node's server.properties, with the settings of the store");
  command.add("--env-config", source.env_config,
              "Read settings from the environment variables of this container image: {apache,confluent,bitnami,auto}");
  command.add("--override", source.overrides, "KEY=VALUE, overrides all other settings; may be repeated")
      .take_one_value();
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

void show_store_check(const boost::json::value& result, Report& report) {
  const boost::json::value& missing = result.at("missing");
  const boost::json::value& orphaned = result.at("orphaned");
  if (!missing.as_array().empty()) {
    report.add_table(missing, {{"TOPIC", "topic"},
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
}

operations::JsonResult run_store_check(operations::ClusterConnection& cluster, const TieredArguments& arguments) {
  const auto store = open_configured_store(load_configuration(arguments.source));
  if (!store) return operations::invalid_argument(store.error().message);
  return check_tiered_store(cluster, *store, arguments.check);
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
  const Command tiered = program.add_command("tiered", "Check the tiered store, or restore topics from it");
  tiered.require_command();

  const Command check = verbs.add(
      tiered, {"check", "Find missing, damaged and orphaned objects in the store of a running cluster",
               "muir tiered check server.properties -b localhost:9092",
               [arguments](operations::ClusterConnection& cluster) { return run_store_check(cluster, *arguments); },
               show_store_check});
  add_store_options(check, arguments->source, arguments->check.topics);
  check.add_flag("--read-records", arguments->check.reads_records, "Also download all segments and verify each batch");

  const Command restore = tiered.add_command("restore", "Put the topics of a lost cluster on a newly formatted node");
  RestoreOptions& options = arguments->restore;
  add_store_options(restore, arguments->source, options.topics);
  restore.add("--replicas", options.replicas, "Brokers of the restored partitions: ID,...; default: this node")
      .not_empty();
  restore.add_flag("--accept-loss", options.accepts_loss, "Leave out damaged segments, and the records before a gap");
  restore.add_flag("--execute", options.executes, "Do it; without this, only say what would be done");
  restore.set_example("muir tiered restore server.properties --replicas 1,2,3");
  restore.set_action([arguments] { return run_restore(*arguments); });
}

}  // namespace muir::server
