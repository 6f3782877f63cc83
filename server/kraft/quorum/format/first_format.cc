#include "server/kraft/quorum/format/first_format.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "server/kraft/quorum/format/format.h"
#include "server/kraft/quorum/format/own_controller.h"
#include "server/kraft/quorum/log/snapshot_file.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/meta_properties.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

constexpr std::string_view kMetadataLog = "__cluster_metadata-0";

// What is in the log directories, as far as it decides about a format.
struct Findings {
  std::optional<std::string> unformatted;  // The first directory without meta.properties.
  std::optional<std::string> with_data;    // The first directory that a broker has used.
  std::optional<std::string> cluster_id;   // Of a directory that is formatted.
  std::optional<std::string> unformatted_with_data;
  std::optional<std::string> with_metadata_log;
  bool is_metadata_unformatted = false;
};

// `format` writes one snapshot there, which a crash may leave under a temporary name.
bool holds_only_first_snapshot(storage::Disk& disk, const std::string& metadata_log) {
  const auto names = disk.list(metadata_log).get();
  return names && std::ranges::all_of(*names, [](const std::string& name) {
           const auto snapshot = parse_snapshot_name(name);
           return snapshot && snapshot->id == storage::kBootstrapSnapshotId;
         });
}

// Whether a node has used a log directory, or a directory in it, as in a volume that is mounted one level too deep.
// Other files do not count, as in Kafka.  A directory that cannot be read counts as used.
bool has_data(storage::Disk& disk, const std::string& path, int depth = 0) {
  constexpr int kDepthMax = 3;
  const auto status = disk.status(path).get();
  if (status && (!*status || (depth > 0 && !(*status)->is_directory))) return false;
  const auto names = disk.list(path).get();
  if (!names) return true;
  return std::ranges::any_of(*names, [&](const std::string& name) {
    if (name == kMetadataLog) return !holds_only_first_snapshot(disk, path + "/" + name);
    if (name == storage::kMetaPropertiesFile) return depth > 0;
    if (name.starts_with('.') || name == "lost+found") return false;
    if (storage::parse_partition_directory(name) || name.ends_with("-checkpoint")) return true;
    return depth < kDepthMax && has_data(disk, path + "/" + name, depth + 1);
  });
}

Findings inspect_directories(storage::Disk& disk, const BrokerConfig& config) {
  std::set<std::string> directories(config.log_dirs.begin(), config.log_dirs.end());
  directories.insert(config.metadata_log_dir);
  Findings found;
  for (const std::string& directory : directories) {
    const auto properties = storage::read_meta_properties(disk, directory).run_inline();
    const bool is_unformatted = properties && !*properties, is_used = has_data(disk, directory);
    if (is_unformatted && !found.unformatted) found.unformatted = directory;
    if (is_unformatted && is_used) found.unformatted_with_data = directory;
    if (is_unformatted && directory == config.metadata_log_dir) found.is_metadata_unformatted = true;
    if (properties && *properties && !(*properties)->cluster_id.empty()) found.cluster_id = (*properties)->cluster_id;
    if (!found.with_data && is_used) found.with_data = directory;
    const auto metadata_log = disk.status(fmt::format("{}/{}", directory, kMetadataLog)).get();
    if (!is_unformatted && metadata_log && *metadata_log) found.with_metadata_log = directory;
  }
  return found;
}

// The part that the settings give a node in the quorum.
enum class Part : std::uint8_t {
  none,            // It is no controller.
  static_voter,    // controller.quorum.voters names the voters.
  initial_voter,   // NewCluster names them.
  only_voter,      // It names no other controller, and expects none.
  joining,         // It looks for a quorum of other controllers.
  joining_itself,  // It is to join a quorum, and names only itself.
  one_of_several,  // It names itself and others.  Nothing says whether they have a quorum.
};

Part part_of(const BrokerConfig& config, const NewCluster& cluster) {
  if (!config.is_controller) return Part::none;
  if (!config.controller_quorum_voters.empty()) return Part::static_voter;
  if (cluster.initial_controllers) return Part::initial_voter;
  if (cluster.has_default_quorum) return Part::only_voter;
  const auto& servers = config.controller_quorum_bootstrap_servers;
  const auto is_own = [&config](const QuorumAddress& server) { return is_own_controller(config, server); };
  const auto own = std::ranges::count_if(servers, is_own);
  const bool joins = config.controller_quorum_auto_join_enable;
  if (own == std::ssize(servers)) return joins ? Part::joining_itself : Part::only_voter;
  return own == 0 || joins ? Part::joining : Part::one_of_several;
}

bool is_only_node(const BrokerConfig& config, const NewCluster& cluster, Part part) {
  if (!config.is_broker) return false;
  if (part == Part::static_voter) return config.controller_quorum_voters.size() == 1;
  if (part == Part::initial_voter) return cluster.initial_controllers->find(',') == std::string::npos;
  return part == Part::only_voter;
}

// Returns why the node cannot tell whether it is to create a quorum or to join one.
std::optional<std::string_view> doubt_about(Part part) {
  if (part == Part::one_of_several)
    return "controller.quorum.bootstrap.servers names several controllers: run `muir format` with "
           "--no-initial-controllers to join their quorum, or with --initial-controllers to create it";
  if (part == Part::joining_itself)
    return "controller.quorum.auto.join.enable is set, but controller.quorum.bootstrap.servers names only this node: "
           "add "
           "the other controllers there to join their quorum, or run `muir format` with --initial-controllers to "
           "create "
           "one";
  return std::nullopt;
}

std::string_view why_not_alone(const BrokerConfig& config, Part part) {
  if (part == Part::none) return "it is no controller";
  if (part == Part::joining)
    return "controller.quorum.bootstrap.servers names an address that is not its own controller listener";
  return config.is_broker ? "its quorum has several voters" : "it is no broker";
}

std::optional<std::string> known_cluster_id(const BrokerConfig& config, const NewCluster& cluster,
                                            const Findings& found) {
  if (found.cluster_id) return found.cluster_id;
  return cluster.id || config.controller_quorum_voters.empty() ? cluster.id : cluster.default_id;
}

bool is_only_controller(const BrokerConfig& config) {
  const Part part = part_of(config, {});
  return part == Part::only_voter || (part == Part::static_voter && config.controller_quorum_voters.size() == 1);
}

std::string how_to_format(const BrokerConfig& config, const Findings& found) {
  const auto& cluster_id = found.cluster_id;
  const Part part = part_of(config, {});
  const std::string rest =
      fmt::format("{}-t {} -c FILE", cluster_id ? "--ignore-formatted " : "", cluster_id.value_or("CLUSTER_ID"));
  if (part == Part::none || part == Part::static_voter)
    return fmt::format("format it with `muir format {}`, with the same id on all nodes of the cluster", rest);
  if (is_only_node(config, {}, part) && found.with_data)
    return fmt::format("format it with `muir format --no-initial-controllers {}`", rest);
  if (is_only_node(config, {}, part) && !cluster_id)
    return fmt::format("for a new cluster of this node alone, format it with `muir format --standalone {}`", rest);
  return fmt::format(
      "format it with `muir format --no-initial-controllers {}` if the cluster exists, or with "
      "--initial-controllers to create its quorum",
      rest);
}

}  // namespace

std::optional<std::string> why_not_to_format(storage::Disk& disk, const BrokerConfig& config) {
  const Findings found = inspect_directories(disk, config);
  if (found.unformatted_with_data)
    return fmt::format(
        "{} has the files of a node without their meta.properties. Restore that file, or correct log.dirs if they are "
        "in a folder below it",
        *found.unformatted_with_data);
  if (!found.is_metadata_unformatted || !found.with_data) return std::nullopt;
  if (found.with_metadata_log)
    return fmt::format("{} has the metadata log. Set metadata.log.dir to it", *found.with_metadata_log);
  if (!is_only_controller(config)) return std::nullopt;
  return fmt::format(
      "{} should have the metadata log of the only controller. Mount or restore it: without that log, the node knows "
      "no topic and sets aside the partitions in {}",
      config.metadata_log_dir, *found.with_data);
}

std::string advice_to_format(storage::Disk& disk, const BrokerConfig& config) {
  if (auto reason = why_not_to_format(disk, config)) return std::move(*reason);
  const Findings found = inspect_directories(disk, config);
  return (found.with_data ? "mount it. Only if its disk is new, " : "") + how_to_format(config, found);
}

ConfigResult<std::optional<FirstFormat>> format_before_first_start(storage::Disk& disk, const BrokerConfig& config,
                                                                   const Clock& clock, const NewCluster& cluster) {
  const Findings found = inspect_directories(disk, config);
  if (!found.unformatted) return std::optional<FirstFormat>{};
  if (found.with_data)
    return invalid_config(
        fmt::format("No readable meta.properties files found in {}, and it is not formatted now because there is data "
                    "in {}: {}",
                    *found.unformatted, *found.with_data, advice_to_format(disk, config)));
  const Part part = part_of(config, cluster);
  if (const auto doubt = doubt_about(part))
    return invalid_config(fmt::format("{} is not formatted, and {}", *found.unformatted, *doubt));
  const bool is_alone = is_only_node(config, cluster, part);
  const auto cluster_id = known_cluster_id(config, cluster, found);
  if (!cluster_id && !is_alone)
    return invalid_config(fmt::format(
        "{} is not formatted, and this node needs the id of its cluster, because {}: set the image's variable "
        "(CLUSTER_ID or KAFKA_CLUSTER_ID) to the same id on all nodes, or {}.  `muir random-uuid` makes the "
        "id of a new cluster",
        *found.unformatted, why_not_alone(config, part), advice_to_format(disk, config)));
  FormatOptions options;
  options.cluster_id = cluster_id.value_or(Uuid::random().to_string());
  options.add_scram = cluster.add_scram;
  options.standalone = part == Part::only_voter;
  options.no_initial_controllers = part == Part::joining;
  if (part == Part::initial_voter) options.initial_controllers = cluster.initial_controllers;
  options.ignore_formatted = true;
  const CommandOutcome outcome = format_storage(disk, config, options, clock);
  if (outcome.exit_code != 0) return invalid_config(outcome.err.substr(0, outcome.err.find_last_not_of('\n') + 1));
  return std::optional(FirstFormat{options.cluster_id, is_alone, part == Part::joining});
}

}  // namespace muir::server
