#include "server/process/node/run_broker.h"

#include <atomic>

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include "server/config/container/file_owner.h"
#include "server/config/container/image_places.h"
#include "server/config/protection.h"
#include "server/kraft/quorum/format/credential_files.h"
#include "server/kraft/quorum/format/first_format.h"
#include "server/process/node/node.h"
#include "server/process/start/configuration_file.h"
#include "server/process/start/log_environment.h"
#include "server/process/start/service_note.h"
#include "server/process/start/service_process.h"
#include "server/process/upgrade/in_place_upgrade.h"
#include "server/process/upgrade/upgrade_check.h"
#include "server/process/upgrade/upgrade_reports.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {
namespace {

ConfigResult<> format_if_needed(storage::Disk& disk, const LoadedConfiguration& loaded) {
  if (auto checked = ServiceNote(disk, loaded.config).check_may_format(); !checked) return checked;
  const auto formatted = format_before_first_start(disk, loaded.config, system_clock(), loaded.new_cluster);
  if (!formatted) return formatted.error();
  if (!*formatted) return {};
  const FirstFormat& done = **formatted;
  if (done.is_only_node) {
    log_info("Formatted the log directories of a new cluster", field("cluster", done.cluster_id));
  } else {
    log_info("Formatted the log directories of a node of a cluster", field("cluster", done.cluster_id));
  }
  if (done.must_join)
    log_warn(
        "This controller creates no quorum: it waits for that of the other controllers in "
        "controller.quorum.bootstrap.servers");
  return {};
}

void warn_of_other_cluster(const NewCluster& wanted, const std::string& cluster_id) {
  if (wanted.id && *wanted.id != cluster_id)
    log_warn("Ignored the cluster id in the environment: the log directories already have one",
             field("cluster", cluster_id), field("environment", *wanted.id));
}

void print_welcome(const Node& node, const BrokerConfig& config) {
  fmt::print(
      "\nMuir is ready at {address}; data in {dir}.  Try:\n"
      "  echo hello | muir produce -b {address} -t greetings\n"
      "  muir consume -b {address} -t greetings -e\n"
      "or point any Kafka client at {address}.  Ctrl-C stops it.\n\n",
      fmt::arg("address", node.address()), fmt::arg("dir", config.log_dirs.front()));
  std::fflush(stdout);
}

// Returns when the node has to stop: after a stop signal, or for an upgrade that has passed its check.
void serve_until_signal(Node& node, InPlaceUpgrade& upgrade, sigset_t signals) {
  sigaddset(&signals, SIGUSR2);
  for (SignalWait wait(signals);;) {
    if (wait.next() != SIGUSR2) return notify("STOPPING=1");
    if (Handover* const handover = upgrade.prepare(node.ports())) {
      notify("STATUS=Upgrading in place");
      return node.listeners().keep_sockets(*handover);
    }
  }
}

// Prints why the node failed, and the remedy if its files belong to another user.  Returns the exit code.
int fail_with_advice(const std::string& why, const BrokerConfig& config) {
  std::vector<std::string> directories = config.log_dirs;
  directories.push_back(config.metadata_log_dir);
  return fail(why + advice_to_write(directories));
}

int start_and_serve(const BrokerArguments& arguments, InPlaceUpgrade& upgrade) {
  auto loaded = load_configuration(arguments.source);
  if (!loaded) return fail(loaded.error().message);
  BrokerConfig* const config = &loaded->config;
  if (!loaded->env_config.empty()) log_info("Read the environment variables", field("image", loaded->env_config));
  for (const std::string& warning : loaded->warnings()) log_warn(warning);
  storage::PosixDisk disk(holds_credentials);
  if (arguments.format_if_needed || arguments.source.is_embedded()) {
    const auto formatted = format_if_needed(disk, *loaded);
    if (!formatted) return fail_with_advice(formatted.error().message, *config);
  }
  auto directories = open_storage_directories(disk, *config);
  if (!directories) return fail_with_advice(directories.error().message, *config);
  if (arguments.format_if_needed)
    if (const auto noted = ServiceNote(disk, *config).write(); !noted) return fail(noted.error().message);
  warn_of_other_cluster(loaded->new_cluster, directories->cluster_id);

  const sigset_t signals = stop_signals();
  prepare_to_serve(signals);
  const BrokerConfig shown = *config;
  Node node(std::move(*config), std::move(*directories));
  if (arguments.on_created) arguments.on_created(node);
  std::atomic<bool> has_failed{false};
  node.on_fatal([&has_failed] {
    has_failed = true;
    ::kill(::getpid(), SIGTERM);
  });
  node.listeners().inherit(upgrade.inherited());
  const auto started = node.start();
  if (!started) {
    node.stop();
    return is_stop_requested() && !has_failed ? 0 : fail_with_advice(started.error().message, shown);
  }
  if (arguments.source.is_embedded()) print_welcome(node, shown);
  notify("READY=1\nSTATUS=Serving clients at " + node.address());
  upgrade.report_start();
  serve_until_signal(node, upgrade, signals);
  node.stop();
  if (!has_failed) return 0;
  if (!is_in_image(process_files())) return 1;  // A disk that hangs may be the cause, and would block the advice.
  const std::string advice = advice_to_write(shown.log_dirs);
  return advice.empty() ? 1 : fail("The node has failed" + advice);
}

}  // namespace

int run_broker(const BrokerArguments& arguments) {
  if (arguments.check_upgrade) return check_succession(arguments.source, *arguments.check_upgrade);
  apply_log_environment();
  InPlaceUpgrade upgrade;
  if (const auto opened = upgrade.open(); !opened) return fail(opened.error().message);
  const int exit_code = fail_without_threads([&] { return start_and_serve(arguments, upgrade); });
  return exit_code == 0 && upgrade.is_prepared() ? upgrade.execute() : exit_code;
}

int run_upgrade(const UpgradeArguments& arguments) {
  if (arguments.pid <= 0) return fail("--pid must be the id of a running broker's process");
  if (arguments.timeout_seconds <= 0) return fail("--timeout must be at least 1");
  const auto report = request_upgrade(arguments.pid, std::chrono::seconds(arguments.timeout_seconds));
  if (!report) return fail(report.error().message);
  fmt::print("{}\n", *report);
  return 0;
}

int list_protected_keys() {
  for (const ProtectedKey& key : protected_keys()) fmt::print("{}\t{}\n", key.key, key.sample);
  return 0;
}

}  // namespace muir::server
