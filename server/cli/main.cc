#include <fmt/format.h>
#include <malloc.h>

#include "server/cli/bench/bench_command.h"
#include "server/cli/command_line/command_line.h"
#include "server/cli/command_line/help_commands.h"
#include "server/cli/command_line/storage_arguments.h"
#include "server/cli/commands/admin_commands.h"
#include "server/cli/commands/check_health.h"
#include "server/cli/commands/core_dumps.h"
#include "server/cli/commands/explain_acl.h"
#include "server/cli/commands/migrate_command.h"
#include "server/cli/commands/print_settings.h"
#include "server/cli/commands/profile_command.h"
#include "server/cli/commands/recover_quorum.h"
#include "server/cli/commands/run_format.h"
#include "server/cli/commands/shred_tenant.h"
#include "server/cli/commands/tenant_command.h"
#include "server/cli/commands/upkeep_verbs.h"
#include "server/cli/dump/offline_commands.h"
#include "server/cli/links/link_command.h"
#include "server/cli/records/consume_command.h"
#include "server/cli/records/produce_command.h"
#include "server/cli/tiered/tiered_command.h"
#include "server/config/files/login_config_file.h"
#include "server/process/node/run_broker.h"
#include "server/process/proxy/run_proxy.h"
#include "server/process/start/configuration_file.h"
#include "server/process/start/version.h"
#include "server/process/upgrade/program_files.h"
#include "server/runtime/stop_signals.h"
#include "wire/base/uuid.h"

namespace server = muir::server;

namespace {

// Large requests and responses need their memory for a millisecond only.  By default, the C library returns it to the
// system each time and gets it back page by page, which takes longer than the request.  Each thread may keep this much.
constexpr int kKeptHeapBytes = 4 << 20;

void keep_some_memory() {
  ::mallopt(M_MMAP_THRESHOLD, kKeptHeapBytes);
  ::mallopt(M_TRIM_THRESHOLD, kKeptHeapBytes);
}

void set_up_process() {
  server::forbid_core_dumps();
  server::adopt_launcher();
  server::end_on_signals_as_first_process();
  keep_some_memory();
  server::adopt_kerberos_file();
}

constexpr const char* kEnvConfigHelp =
    "Read settings from the environment variables of this container image: {apache,confluent,bitnami,auto}";

// Adds the options that select the sources of a configuration.
void add_source_options(const server::Command& command, server::ConfigurationSource& source) {
  command.add("FILE", source.file, "Settings in the format of Kafka's server.properties");
  command.add("--env-config", source.env_config, kEnvConfigHelp);
  command.add("--override", source.overrides, "KEY=VALUE, overrides all other settings; may be repeated")
      .take_one_value();
}

void add_broker(const server::Command& program, server::BrokerArguments& arguments) {
  const server::Command broker =
      program.add_command("broker", "Start a broker; without FILE: on 127.0.0.1:9092, with its data in ./data");
  add_source_options(broker, arguments.source);
  broker.add_flag("--format-if-needed", arguments.format_if_needed,
                  "Format the log directories before the first start; found a cluster only if this is its only node");
  broker.add("--check-upgrade", arguments.check_upgrade, "Used by a running broker to check its next program");
  broker.set_example("muir broker server.properties --format-if-needed --override log.retention.hours=24");
  broker.set_action([&arguments] { return server::run_broker(arguments); });
}

void add_recover(const server::Command& program, server::RecoverQuorumArguments& arguments) {
  const server::Command recover =
      program.add_command("recover-quorum", "Make this node the only controller, after most controllers were lost");
  add_source_options(recover, arguments.source);
  recover.add_flag("--execute", arguments.execute, "Do it; without this, only say what would be done");
  recover.add_flag("--truncate-damaged", arguments.truncate_damaged,
                   "Give up the first damaged record of the metadata log and all that follow");
  recover.set_example("muir recover-quorum server.properties");
  recover.set_action([&arguments] { return server::recover_quorum(arguments); });
}

void add_format(const server::Command& program, server::FormatArguments& arguments) {
  const server::Command format = program.add_command("format", "Prepare log directories, as kafka-storage format does");
  const server::Command settings = format.add_group("Settings", 1, 2);
  settings.add("-c,--config", arguments.source.file, "Settings in the format of Kafka's server.properties").take_last();
  settings.add("--env-config", arguments.source.env_config, kEnvConfigHelp);
  format.add("-t,--cluster-id", arguments.cluster_id, "Id of the cluster; `muir random-uuid` creates one")
      .required()
      .take_last();
  format.add_flag("-s,--standalone", arguments.standalone, "Create a quorum with this node as the only voter");
  format.add_flag("-N,--no-initial-controllers", arguments.no_initial_controllers,
                  "Create no quorum; this node joins one later");
  format.add_flag("-g,--ignore-formatted", arguments.ignore_formatted, "Skip directories that are already formatted");
  format
      .add("-I,--initial-controllers", arguments.initial_controllers,
           "Voters of the new quorum: ID@HOST:PORT:DIRECTORY_ID,...")
      .take_last();
  format.add("-S,--add-scram", arguments.add_scram, "Create a user: SCRAM-SHA-256=[name=...,password=...]");
  format.add("-r,--release-version", arguments.release_version, "Initial metadata.version, for example 4.3")
      .take_last();
  format.add("-f,--feature", arguments.features, "Initial level of a feature: NAME=LEVEL");
  format.set_example("muir format --standalone -t \"$(muir random-uuid)\" -c server.properties");
  format.set_action([&arguments] { return server::run_format(arguments); });
}

void add_proxy(const server::Command& program, server::ProxyArguments& arguments) {
  const server::Command proxy = program.add_command("proxy", "Start a proxy in front of an existing cluster");
  proxy.add("FILE", arguments.file, "Settings in the format of Kafka's server.properties").required();
  proxy.add("--override", arguments.overrides, "KEY=VALUE, overrides the file; may be repeated").take_one_value();
  proxy.set_example("muir proxy proxy.properties --override muir.proxy.upstream.bootstrap.servers=localhost:9092");
  proxy.set_action([&arguments] { return server::run_proxy(arguments); });
}

void add_health(const server::Command& program, server::ConfigurationSource& source) {
  const server::Command health =
      program.add_command("health", "Check whether the broker with these settings responds on this machine");
  add_source_options(health, source);
  health.set_example("muir health server.properties");
  health.set_action([&source] { return server::check_health(source); });
}

void add_upgrade(const server::Command& program, server::UpgradeArguments& arguments) {
  const server::Command upgrade =
      program.add_command("upgrade", "Make a running broker execute its replaced program, and keep its connections");
  upgrade.add("--pid", arguments.pid, "Process id of the broker").required();
  upgrade.add("--timeout", arguments.timeout_seconds, "Seconds to wait for the outcome").show_default();
  upgrade.set_example("muir upgrade --pid \"$(systemctl show -p MainPID --value muir)\"");
  upgrade.set_action([&arguments] { return server::run_upgrade(arguments); });
}

server::Command add_config(const server::Command& program) {
  const server::Command config =
      program.add_command("config", "Manage configurations, or print settings from environment variables");
  config.set_example("muir config --env-config=auto");
  return config;
}

server::Command add_acl(const server::Command& program) {
  const server::Command acl = program.add_command("acl", "Manage and explain access control lists");
  acl.require_command();
  return acl;
}

void add_explain(const server::Command& acl, server::ExplainArguments& arguments) {
  const server::Command explain =
      acl.add_command("explain", "Show whether a principal may do something, and which rule decides");
  arguments.cluster.add_to(explain);
  server::add_output_option(explain, arguments.is_json);
  explain.add("--principal", arguments.principal, "Principal, for example User:alice").required();
  explain.add("--operation", arguments.operation, "Operation: {Read,Write,Describe,...}").required();
  explain.add("--resource", arguments.resource, "Resource: {topic:NAME,group:NAME,transactional-id:NAME,cluster}")
      .required();
  explain.add("--host", arguments.host, "IP address of the client; default: only ACLs for all hosts apply");
  explain.add("-c,--config", arguments.config_file, "The broker's server.properties, to consider its super.users");
  explain.set_example(
      "muir acl explain --bootstrap-server localhost:9092 --principal User:alice --operation Read --resource "
      "topic:orders");
  explain.set_action([&arguments] { return server::explain_acl(arguments); });
}

// Returns the first word of the command line, or an empty text if that needs the options of all commands.
std::string only_command(const std::string& first) {
  return first.starts_with('-') || first == "help" || first == "completion" || first == "manual" ? "" : first;
}

}  // namespace

int main(int argc, char** argv) {
  set_up_process();
  const server::CommandLine command_line(
      "Muir: a Kafka broker and controller",
      fmt::format("muir {} (Kafka {}) commit {}", server::kVersion, server::kKafkaVersion, server::kCommit));
  const server::Command program = command_line.program(only_command(argc > 1 ? argv[1] : ""));

  server::BrokerArguments broker_arguments;
  add_broker(program, broker_arguments);
  server::ProxyArguments proxy_arguments;
  add_proxy(program, proxy_arguments);
  server::UpgradeArguments upgrade_arguments;
  add_upgrade(program, upgrade_arguments);
  server::FormatArguments arguments;
  add_format(program, arguments);

  const server::Command config = add_config(program);
  bool list_protected = false;
  server::ConfigurationSource printed;
  const server::Command shown = config.add_group("What to print", 1, 1);
  shown.add_flag("--protected", list_protected,
                 "Print the settings that this version does not support and refuses to start with");
  shown.add("--env-config", printed.env_config, "Print the settings from environment variables, including passwords");
  std::optional<std::string> tiered_url;
  shown.add("--tiered", tiered_url, "Print the settings that this value of muir.tiered.url stands for");
  config.add("FILE", printed.file, "With --env-config: a server.properties that the variables override");
  config.set_action([&] {
    if (tiered_url) return server::print_tiered_keys(*tiered_url);
    return list_protected ? server::list_protected_keys() : server::print_settings(printed);
  });

  server::ConfigurationSource checked;
  add_health(program, checked);
  server::RecoverQuorumArguments recover_arguments;
  add_recover(program, recover_arguments);

  const server::Command acl = add_acl(program);
  server::ExplainArguments explain_arguments;
  add_explain(acl, explain_arguments);
  const server::AdminCommands admin(program, config, shown, acl);
  server::add_wait_verb(admin.verbs(), admin.cluster());
  server::add_balance_verb(admin.verbs(), admin.cluster());
  server::add_remove_broker_verb(admin.verbs(), admin.cluster());
  server::add_verify_verb(admin.verbs(), admin.cluster());
  server::add_doctor_verb(admin.verbs(), program);
  server::add_tiered_command(admin.verbs(), program);
  server::add_link_command(admin.verbs(), program);
  server::MigrateCommand migrate(program);
  const server::ProduceCommand produce(program);
  const server::ConsumeCommand consume(program);
  server::add_profile_command(program);
  const server::BenchCommand bench(program);
  server::LogDumpCommand log_dump(program);
  server::StorageCommand storage(program);
  const server::TenantCommand tenant(program);
  server::ShredCommand shred(tenant.command());
  program.add_command("random-uuid", "Print an id for a new cluster").set_action([] {
    fmt::print("{}\n", muir::Uuid::random().to_string());
    return 0;
  });
  server::HelpCommands help(command_line);

  std::vector<std::string> words = server::rewrite_storage_arguments(command_line, {argv, argv + argc});
  std::vector<char*> pointers;
  pointers.reserve(words.size());
  for (std::string& word : words) pointers.push_back(word.data());
  return command_line.run(static_cast<int>(pointers.size()), pointers.data());
}
