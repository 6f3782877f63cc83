#include "server/cli/commands/recover_quorum.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/kraft/quorum/format/credential_files.h"
#include "server/kraft/quorum/format/only_voter.h"
#include "server/kraft/quorum/log/log_inspection.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/process/start/storage_directories.h"
#include "storage/disk/dry_run_disk.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/files/log_directory.h"

namespace muir::server {
namespace {

constexpr const char* kAdvice =
    "Find the node whose log has the highest epoch, and of these the highest offset.  If it is a broker, copy its "
    "__cluster_metadata-0 to a remaining controller.  Run this command with --execute on that controller.\n"
    "Do this only if most controllers are lost for good: they must never start again with their old disks, and changes "
    "that only they had are lost.\n";

constexpr const char* kStaticVoters =
    "The log of node {0} now replaces those of all other nodes.  The controllers are those of "
    "controller.quorum.voters: leave only node {0} there, on every node, or copy {1} to each of the others before you "
    "start them.\n";

std::string ids_of(const storage::VoterSet& voters) {
  std::vector<std::int32_t> ids;
  for (const NodeId id : voters.ids()) ids.push_back(id.value);
  return fmt::format("{}", fmt::join(ids, ", "));
}

int execute(MetadataLog& log, const storage::QuorumConfig& own) {
  storage::Voter self{own.local, own.local_endpoints, own.kraft_versions};
  auto done = make_only_voter(log, std::move(self), system_clock().wall_ms()).run_inline();
  if (done) done = append_recovery_records(log, system_clock().wall_ms()).run_inline();
  if (!done) return fail(fmt::format("Cannot write the metadata log: {}", done.error().message()));
  const auto closed = log.close().run_inline();
  if (!closed) return fail(fmt::format("Cannot close the metadata log: {}", closed.error().message()));
  if (log.found_voters().kraft_version() == 0) {
    fmt::print(fmt::runtime(kStaticVoters), own.local.id.value, log.params().directory);
  } else {
    fmt::print("Node {} is the only controller of the cluster now.  Start it, and add others.\n", own.local.id.value);
  }
  return 0;
}

}  // namespace

int recover_quorum(const RecoverQuorumArguments& arguments) {
  const auto loaded = load_configuration(arguments.source);
  if (!loaded) return fail(loaded.error().message);
  const BrokerConfig& config = loaded->config;
  const std::int32_t node = config.node_id.value;
  if (arguments.execute && !config.is_controller)
    return fail(fmt::format("Node {} is no controller: see process.roles", node));
  storage::PosixDisk real_disk(holds_credentials);
  const auto locked = storage::lock_log_directory(real_disk, config.metadata_log_dir).get();
  if (!locked) return fail(fmt::format("Stop node {} first: {} is in use", node, config.metadata_log_dir));
  storage::DryRunDisk dry_run;
  storage::Disk& disk = arguments.execute ? static_cast<storage::Disk&>(real_disk) : dry_run;
  const auto directories = open_storage_directories(disk, config);
  if (!directories) return fail(directories.error().message);

  auto params = QuorumParams::from(config, directories->metadata_directory_id);
  params.log.truncates_damage = arguments.truncate_damaged;
  const auto log = MetadataLog::open(disk, params.log, system_clock());
  if (!log)
    return fail("Cannot open the metadata log: " + explain_open_failure(disk, params.log.directory, log.error()));
  fmt::print("The metadata log of node {} ends at offset {} in epoch {}.  Its controllers are {}.\n", node,
             (*log)->end_offset().value, (*log)->found_log().end().epoch.value,
             ids_of((*log)->found_voters().voters()));
  if (arguments.execute) return execute(**log, params.quorum);
  fmt::print("{}", kAdvice);
  return 0;
}

}  // namespace muir::server
