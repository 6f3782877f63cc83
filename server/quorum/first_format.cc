#include "server/quorum/first_format.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "server/quorum/format.h"
#include "server/quorum/snapshot_file.h"
#include "storage/log/meta_properties.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

constexpr std::string_view kMetadataLog = "__cluster_metadata-0";

// What is in the log directories, as far as it decides about a format.
struct Findings {
  std::optional<std::string> unformatted;  // The first directory without meta.properties.
  std::optional<std::string> with_data;    // The first directory that a broker has used.
  std::optional<std::string> cluster_id;   // Of a directory that is formatted.
};

// `format` writes one snapshot there, which a crash may leave under a temporary name.
bool holds_only_first_snapshot(storage::Disk& disk, const std::string& metadata_log) {
  const auto names = disk.list(metadata_log).get();
  return names && std::ranges::all_of(*names, [](const std::string& name) {
           const auto snapshot = parse_snapshot_name(name);
           return snapshot && snapshot->id == storage::kBootstrapSnapshotId;
         });
}

// Whether there is anything in a log directory that neither `format` nor a file system has put there.  A directory that
// cannot be read counts as used.
bool has_data(storage::Disk& disk, const std::string& directory) {
  const auto status = disk.status(directory).get();
  if (status && !*status) return false;
  const auto names = disk.list(directory).get();
  if (!names) return true;
  return std::ranges::any_of(*names, [&](const std::string& name) {
    if (name == kMetadataLog) return !holds_only_first_snapshot(disk, directory + "/" + name);
    return !name.starts_with('.') && name != "lost+found" && !name.starts_with("bootstrap.checkpoint") &&
           !name.starts_with(storage::kMetaPropertiesFile);
  });
}

Findings look_at(storage::Disk& disk, const BrokerConfig& config) {
  std::set<std::string> directories(config.log_dirs.begin(), config.log_dirs.end());
  directories.insert(config.metadata_log_dir);
  Findings found;
  for (const std::string& directory : directories) {
    const auto properties = storage::read_meta_properties(disk, directory).run_inline();
    if (properties && !*properties && !found.unformatted) found.unformatted = directory;
    if (properties && *properties && !(*properties)->cluster_id.empty()) found.cluster_id = (*properties)->cluster_id;
    if (!found.with_data && has_data(disk, directory)) found.with_data = directory;
  }
  return found;
}

}  // namespace

ConfigResult<std::optional<std::string>> format_before_first_start(storage::Disk& disk, const BrokerConfig& config,
                                                                   const Clock& clock, const NewCluster& cluster) {
  const Findings found = look_at(disk, config);
  if (!found.unformatted) return std::optional<std::string>{};
  if (found.with_data)
    return invalid_config(
        fmt::format("No readable meta.properties files found in {}, and it is not formatted now because there is data "
                    "in {}: mount or restore the directory, or format it with `muir format --ignore-formatted`",
                    *found.unformatted, *found.with_data));
  const bool founds_quorum = config.is_controller && config.controller_quorum_voters.empty();
  if (founds_quorum && config.controller_quorum_bootstrap_servers.size() > 1)
    return invalid_config(
        fmt::format("{} is not formatted, and controller.quorum.bootstrap.servers names several controllers: run `muir "
                    "format` with --no-initial-controllers to join their quorum, or with --initial-controllers to "
                    "create it",
                    *found.unformatted));
  if (!config.is_controller && !found.cluster_id && !cluster.id)
    return invalid_config(
        fmt::format("{} is not formatted, and a node without a controller needs the id of its cluster: run `muir "
                    "format -t CLUSTER_ID`, or set the image's variable for it",
                    *found.unformatted));
  FormatOptions options;
  options.cluster_id = found.cluster_id ? *found.cluster_id : cluster.id.value_or(Uuid::random().to_string());
  options.add_scram = cluster.add_scram;
  options.standalone = founds_quorum;
  options.ignore_formatted = true;
  const CommandOutcome outcome = format_storage(disk, config, options, clock);
  if (outcome.exit_code != 0) return invalid_config(outcome.err.substr(0, outcome.err.find_last_not_of('\n') + 1));
  return std::optional(options.cluster_id);
}

}  // namespace muir::server
