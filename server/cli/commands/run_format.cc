#include "server/cli/commands/run_format.h"

#include <fmt/format.h>

#include "server/config/broker_config.h"
#include "server/kraft/quorum/format/credential_files.h"
#include "server/kraft/quorum/format/first_format.h"
#include "server/kraft/quorum/format/format.h"
#include "storage/disk/posix_disk.h"
#include "wire/base/clock.h"

namespace muir::server {

int run_format(const FormatArguments& arguments) {
  const auto loaded = load_configuration_without_listeners(arguments.source);
  if (!loaded) return fail(loaded.error().message);
  print_warnings(loaded->file_warnings);

  FormatOptions options;
  options.cluster_id = arguments.cluster_id;
  options.standalone = arguments.standalone;
  options.no_initial_controllers = arguments.no_initial_controllers;
  options.initial_controllers = arguments.initial_controllers;
  options.ignore_formatted = arguments.ignore_formatted;
  options.release_version = arguments.release_version;
  options.features = arguments.features;
  options.add_scram = arguments.add_scram;
  const auto& users = loaded->new_cluster.add_scram;
  options.add_scram.insert(options.add_scram.end(), users.begin(), users.end());
  storage::PosixDisk disk(holds_credentials);
  if (const auto danger = why_not_to_format(disk, loaded->config)) print_warnings({*danger});
  const CommandOutcome outcome = format_storage(disk, loaded->config, options, system_clock());
  fmt::print("{}", outcome.out);
  fmt::print(stderr, "{}", outcome.err);
  return outcome.exit_code;
}

}  // namespace muir::server
