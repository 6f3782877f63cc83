#include "server/process/migration/storage_check.h"

#include <algorithm>
#include <cerrno>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/old_settings.h"
#include "server/config/reconfiguration.h"
#include "server/kraft/quorum/format/bootstrap_checkpoint.h"
#include "server/kraft/quorum/log/stored_metadata.h"
#include "server/kraft/quorum/log/unsupported_metadata.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/metadata/state/link_resources.h"
#include "server/net/listener_tls.h"
#include "server/process/migration/remedies.h"
#include "server/process/migration/settings_check.h"
#include "server/process/node/dynamic_listeners.h"
#include "server/process/start/login_checks.h"
#include "server/process/start/start_refusals.h"
#include "server/process/start/storage_directories.h"
#include "storage/disk/dry_run_disk.h"
#include "storage/log/files/log_directory.h"

namespace muir::server::migration {
namespace {

constexpr int kReadAttemptsMax = 20;
constexpr const char* kOwnerRemedy = "Run Muir and this check as the user of the Java node, or change the owner.";
constexpr const char* kDirectoryRemedy =
    "Run this check as the user of the Java node, with its node.id, log.dirs and metadata.log.dir. Format a directory "
    "only if the node has never run on it.";
constexpr const char* kNewerRemedy =
    "Use a version of Muir that is as new as the cluster. A cluster of another vendor may have records of its own.";

// Returns why the user of this process cannot use `path`.  A running node may have removed it.
std::optional<std::string> denial_of(const std::string& path, int mode) {
  if (::access(path.c_str(), mode) == 0 || errno == ENOENT) return std::nullopt;
  const std::string why = last_system_error().message();
  return fmt::format("User {} cannot {} {}: {}", ::getuid(), (mode & W_OK) != 0 ? "write" : "read", path, why);
}

// Returns the first path in a log directory that a broker needs and cannot use.
std::optional<std::string> find_denial(const std::string& directory) {
  constexpr int kAll = R_OK | W_OK | X_OK;
  if (auto denial = denial_of(directory, kAll)) return denial;
  if (auto denial = denial_of(fmt::format("{}/{}", directory, storage::kLockFile), R_OK | W_OK)) return denial;
  storage::PosixDisk disk;
  const auto partitions = storage::list_partitions(disk, directory).run_inline();
  if (!partitions) return std::nullopt;
  for (const storage::FoundPartition& partition : *partitions) {
    if (auto denial = denial_of(partition.path, kAll)) return denial;
    const auto names = disk.list(partition.path).get();
    if (!names) continue;
    for (const std::string& name : *names) {
      const bool is_segment = name.ends_with(".log") || name.ends_with("index");
      if (auto denial = denial_of(fmt::format("{}/{}", partition.path, name), is_segment ? R_OK | W_OK : R_OK))
        return denial;
    }
  }
  return std::nullopt;
}

// A broker takes a directory that it cannot use offline, and ends if none is left.
void check_permissions(const BrokerConfig& config, const StorageDirectories& directories, Findings& findings) {
  std::vector<Finding> offline;
  for (const StorageDirectories::Dir& dir : directories.dirs) {
    auto denial = find_denial(dir.path);
    if (!denial && dir.is_unusable) denial = fmt::format("{}/meta.properties cannot be read", dir.path);
    if (denial)
      offline.push_back({Level::needs_change, dir.path, *denial + ". The directory would be offline.", kOwnerRemedy});
    else
      findings.add({Level::works, dir.path, "It is formatted for this node, and its partitions are accessible."});
  }
  for (Finding& finding : offline) {
    if (offline.size() == directories.dirs.size() || finding.subject == config.metadata_log_dir)
      finding.level = Level::stops_start;
    findings.add(finding);
  }
}

void check_owner(const std::string& directory, Findings& findings) {
  struct stat status = {};
  if (::stat((directory + "/meta.properties").c_str(), &status) != 0 || status.st_uid == ::getuid()) return;
  findings.add({Level::needs_change, directory,
                fmt::format("Its files belong to user {}, and this check runs as user {}. Muir would create files that "
                            "the Java node cannot use on the way back.",
                            status.st_uid, ::getuid()),
                kOwnerRemedy});
}

std::optional<StorageDirectories> open_directories(const BrokerConfig& config, Findings& findings) {
  storage::DryRunDisk disk;
  auto all = open_storage_directories(disk, config);
  if (all) return std::move(*all);
  // One at a time, to find the problem of each.
  BrokerConfig one = config;
  one.log_dirs.clear();
  auto metadata = open_storage_directories(disk, one);
  findings.require(metadata, config.metadata_log_dir, kDirectoryRemedy);
  for (const std::string& path : config.log_dirs) {
    one.log_dirs = {path};
    findings.require(open_storage_directories(disk, one), path, kDirectoryRemedy);
  }
  findings.require(all, "log.dirs", kDirectoryRemedy);
  return metadata ? std::optional(std::move(*metadata)) : std::nullopt;
}

// Runs the steps of SharedServer::open_quorum().  Returns whether the metadata could be read.
bool read_metadata(const BrokerConfig& config, const Uuid& directory_id, StoredCluster& cluster, Findings& findings) {
  storage::DryRunDisk disk;
  const auto params = QuorumParams::from(config, directory_id);
  const std::string& subject = params.log.directory;
  const auto fail = [&](std::string_view what, const Error& error) {
    findings.add(
        {Level::stops_start, subject, fmt::format("{}: {}", what, error.message()),
         error == boost::system::errc::permission_denied ? kOwnerRemedy : "Repair or restore the directory first."});
    return false;
  };
  const auto bootstrap = read_bootstrap_checkpoint(disk, config.metadata_log_dir).run_inline();
  if (!bootstrap) return fail("Cannot read bootstrap.checkpoint", bootstrap.error());
  findings.require(check_bootstrap(disk, config.metadata_log_dir, *bootstrap, config.is_controller), "metadata.version",
                   kNewerRemedy);
  const auto log = MetadataLog::open(disk, params.log, system_clock());
  if (!log) return fail("Cannot open the metadata log in " + subject, log.error());
  if (const auto created = disk.open(subject + "/quorum-state.tmp", storage::OpenMode::replace).get(); !created)
    return fail("Cannot write to " + subject, created.error());
  cluster.voters = (*log)->found_voters().voters();
  cluster.is_only_voter = cluster.voters.is_only_voter(params.quorum.local);
  findings.require(check_only_voter(cluster.voters, config, directory_id), subject, "Restore meta.properties.");

  const auto stored = read_stored_metadata(**log, config.is_controller).run_inline();
  if (stored) {
    cluster.image = stored->image;
    findings.require(check_tiered_topics(*cluster.image, config), "remote.storage.enable",
                     "Give this broker the settings for tiered storage that the Java node has.");
    findings.require(check_logins(config, *cluster.image, *bootstrap), "SASL", "Do what the message says.");
    const std::string id = std::to_string(config.node_id.value);
    for (const auto& [name, value] : cluster.image->configs.of({ConfigResourceType::BROKER, id})) {
      findings.require(check_dynamic_classes({{name, value}}, config.node_id), name + " (dynamic)",
                       fmt::format("{} Then run `muir config delete --broker {} {}`.", remedy_for_key(name), id, name));
    }
  }
  findings.require(check_cluster(**log, config), subject, kNewerRemedy);
  return stored.has_value();
}

// The start opens the stores of the file, and keeps them if it cannot open the dynamic ones.
void check_dynamic_stores(const BrokerConfig& file, const BrokerConfig& dynamic, Findings& findings) {
  for (const Endpoint& listener : file.listeners) {
    if (!speaks_tls(listener.security_protocol) || tls_settings(file, listener) == tls_settings(dynamic, listener))
      continue;
    const auto tls = ListenerTls().with_reloaded(listener.listener_name, dynamic, system_clock());
    if (tls) continue;
    findings.add({Level::needs_change, fmt::format("listener {} (dynamic)", listener.listener_name),
                  "Muir would keep the stores of the file: " + tls.error().message,
                  "Make the stores of the dynamic settings readable for Muir's user."});
  }
}

void check_dynamic_listeners(const BrokerConfig& file, const MetadataImage& image, const BrokerConfig& dynamic,
                             Findings& findings) {
  const auto& stored = image.configs.of({ConfigResourceType::BROKER, std::to_string(file.node_id.value)});
  if (stored.contains("listeners") && !dynamic.this_broker().contains("listeners")) {
    findings.add({Level::needs_change, "listeners (dynamic)", join(dynamic.warnings(), ". "),
                  "Correct or delete the setting with `muir config`."});
  }
  for (const Endpoint& listener : dynamic.listeners) {
    if (std::ranges::count(file.listeners, listener) > 0) continue;
    const std::string subject = fmt::format("listener {} (dynamic)", listener.listener_name);
    if (is_fixed_listener(file, listener.listener_name)) {
      findings.add({Level::needs_change, subject, "Muir would keep the address and the protocol of the file.",
                    "Copy the dynamic ones to the file."});
    } else if (const auto loaded = load_added_listener(dynamic, listener, system_clock()); !loaded) {
      findings.add({Level::needs_change, subject, "Muir would not open it: " + loaded.error().message,
                    "Correct its settings, or move the listener to the file."});
    }
  }
}

void check_dynamic_settings(const BrokerConfig& file, const MetadataImage& image, Findings& findings) {
  constexpr const char* kSubject = "dynamic settings";
  const auto config = with_dynamic_settings(file, image);
  if (!config) {
    findings.add({Level::needs_change, kSubject, "Muir would apply none of them: " + config.error().message,
                  "Correct or delete the setting with `muir config`."});
    return;
  }
  ConfigMap dynamic = config->this_broker();
  dynamic.insert(config->cluster_defaults().begin(), config->cluster_defaults().end());
  std::erase_if(dynamic, [](const auto& entry) { return is_dynamic_only(entry.first); });
  check_effects(*config, dynamic, " (dynamic)", findings);
  for (const auto& [name, value] : dynamic) {
    if (!has_variable(value)) continue;
    findings.add({Level::needs_change, name + " (dynamic)", "Muir resolves variables only in the file.",
                  "Move the setting to the file, and delete the dynamic one."});
  }
  check_dynamic_listeners(file, image, *config, findings);
  check_dynamic_stores(file, *config, findings);
}

void check_topic_settings(const MetadataImage& image, Findings& findings) {
  std::set<std::string> unknown;
  for (const auto& [resource, settings] : image.configs.all()) {
    if (resource.type != ConfigResourceType::TOPIC || is_link_resource(resource)) continue;
    for (const auto& entry : *settings)
      if (find_topic_key(entry.first) == nullptr) unknown.insert(entry.first);
  }
  if (unknown.erase("message.timestamp.difference.max.ms") > 0) {
    findings.add({Level::needs_change, "message.timestamp.difference.max.ms (topics)",
                  "As in Kafka 4, this stored limit on timestamps no longer applies.",
                  "Set message.timestamp.after.max.ms and message.timestamp.before.max.ms of these topics."});
  }
  if (unknown.empty()) return;
  findings.add({Level::no_effect, fmt::format("{} (topics)", fmt::join(unknown, ", ")),
                "Kafka 4.4 has no such settings of topics, and Muir ignores them too.", "None."});
}

void check_changes_since_kafka_3(const BrokerConfig& file, const MetadataImage& image, Findings& findings) {
  const std::string key = "log.message.timestamp.after.max.ms";
  const auto config = with_dynamic_settings(file, image);
  if (!(config ? *config : file).effective().contains(key)) {
    findings.add({.level = Level::needs_change,
                  .subject = key,
                  .found = "The default was unlimited in Kafka 3. Now a record whose timestamp is more than an hour "
                           "ahead gets INVALID_TIMESTAMP, as with local time or nanoseconds.",
                  .remedy = "Set it to 9223372036854775807 to keep accepting them, or to 3600000.",
                  .set = {{key, "9223372036854775807"}}});
  }
  const std::string old_clients = "clients with old request versions (KIP-896), and SCRAM of librdkafka before 2.6.1";
  if (file.value(kOldClientsKey) == "true") {
    findings.add({Level::works, "old clients",
                  "Muir serves " + old_clients + ". They fail while a Java broker of Kafka 4 leads or coordinates."});
  } else {
    findings.add({.level = Level::needs_change,
                  .subject = std::string(kOldClientsKey),
                  .found = "This setting rejects what Kafka 3 serves: " + old_clients + ".",
                  .remedy = "Remove it until `muir connection old` lists no client.",
                  .remove = {std::string(kOldClientsKey)}});
  }
}

void check_image(const BrokerConfig& config, const MetadataImage& image, Findings& findings) {
  const auto version = image.features.metadata_version();
  if (!version) {
    findings.add({Level::not_checked, "topics and dynamic settings", "The metadata log of this node is empty.",
                  "Run this check on a node that has been part of the cluster."});
    return;
  }
  std::string levels = fmt::format("metadata.version {}", *version);
  for (const auto& [name, level] : image.features.finalized()) {
    check_feature(name, level, findings);
    levels += fmt::format(", {} {}", name, level);
  }
  check_dynamic_settings(config, image, findings);
  check_topic_settings(image, findings);
  constexpr FeatureLevel kLastLevelOfKafka3 = 21;
  if (config.is_broker && *version <= kLastLevelOfKafka3) check_changes_since_kafka_3(config, image, findings);
  findings.add({Level::works, "metadata log",
                fmt::format("Read up to offset {}: brokers {}, topics {}, {}.", image.last_offset.value,
                            image.cluster.brokers().size(), image.topics.size(), levels)});
}

}  // namespace

void check_feature(const std::string& name, FeatureLevel level, Findings& findings) {
  if (auto why = unsupported_level(name, level))
    findings.add({Level::stops_start, name, std::move(*why), kNewerRemedy});
}

std::optional<StoredCluster> check_storage(const BrokerConfig& config, Findings& findings) {
  check_owner(config.metadata_log_dir, findings);
  const auto directories = open_directories(config, findings);
  if (!directories) return std::nullopt;
  if (config.is_broker) check_permissions(config, *directories, findings);
  // A running node may delete a segment or a snapshot between the listing and the reading.
  const auto list_files = [&config] {
    const auto names = storage::PosixDisk().list(config.metadata_log_dir + "/__cluster_metadata-0").get();
    return names ? *names : std::vector<std::string>();
  };
  for (int attempt = 1;; ++attempt) {
    const auto files = list_files();
    StoredCluster cluster;
    cluster.id = directories->cluster_id;
    Findings so_far = findings;
    const bool was_read = read_metadata(config, directories->metadata_directory_id, cluster, so_far);
    if (!was_read && attempt < kReadAttemptsMax && list_files() != files) continue;
    findings = std::move(so_far);
    if (cluster.image) check_image(config, *cluster.image, findings);
    return cluster;
  }
}

}  // namespace muir::server::migration
