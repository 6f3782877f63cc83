#include "server/cli/tiered/node_restore.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/cli/commands/report.h"
#include "server/cli/commands/terminal.h"
#include "server/cli/tiered/restored_logs.h"
#include "server/config/files/config_text.h"
#include "server/kraft/quorum/format/bootstrap_checkpoint.h"
#include "server/kraft/quorum/format/credential_files.h"
#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/record_frame.h"
#include "server/process/start/storage_directories.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/log_directory.h"
#include "wire/base/clock.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

constexpr const char* kFormatAgain = "Restore needs directories that are newly formatted by `muir format`.";

ConfigResult<std::vector<std::int32_t>> parse_restored_replicas(const BrokerConfig& config, const std::string& text) {
  if (text.empty()) {
    const bool is_alone = config.is_broker && config.is_controller && config.controller_quorum_voters.size() <= 1 &&
                          config.controller_quorum_bootstrap_servers.size() <= 1;
    if (!is_alone)
      return invalid_config(
          "In a cluster of several nodes, name the brokers with --replicas, such as --replicas 1,2,3.");
    return std::vector{config.node_id.value};
  }
  std::vector<std::int32_t> ids;
  for (const std::string& word : split_list(text)) ids.push_back(parse_java_integer<std::int32_t>(word).value_or(-1));
  const std::set<std::int32_t> different(ids.begin(), ids.end());
  if (ids.empty() || different.size() != ids.size() || *different.begin() < 0) {
    return invalid_config("--replicas needs different node ids, such as 1,2,3.");
  }
  if (!config.is_broker && different.contains(config.node_id.value)) {
    return invalid_config(fmt::format("--replicas names node {}, which is not a broker.", config.node_id.value));
  }
  return ids;
}

// The locked directories of a node that is formatted and has never run.
class FreshNode {
 public:
  explicit FreshNode(const BrokerConfig& config) : config_(config) {}

  ConfigResult<> open() {
    const auto directories = open_storage_directories(disk_, config_);
    if (!directories) return directories.error();
    cluster_id_ = directories->cluster_id;
    std::set<std::string> paths{config_.metadata_log_dir};
    if (config_.is_broker) paths.insert(config_.log_dirs.begin(), config_.log_dirs.end());
    for (const std::string& path : paths) {
      auto lock = storage::lock_log_directory(disk_, path).get();
      if (!lock)
        return invalid_config(fmt::format("Failed to lock {}: {}. Is the node running?", path, lock.error().message()));
      locks_.push_back(std::move(*lock));
      if (has_log(path)) return invalid_config(fmt::format("{} already has data. {}", path, kFormatAgain));
    }
    auto records = read_bootstrap_checkpoint(disk_, config_.metadata_log_dir).run_inline();
    if (!records || !*records)
      return invalid_config(fmt::format("Failed to read bootstrap.checkpoint. {}", kFormatAgain));
    bootstrap_ = std::move(**records);
    for (const OwnedBytes& frame : bootstrap_) {
      const auto head = read_record_head(frame);
      if (head && head->type == MetadataRecordType::TOPIC_RECORD)
        return invalid_config(fmt::format("The node is already restored. {}", kFormatAgain));
    }
    return {};
  }

  ConfigResult<> write(const TieredStore& store, const RestorePlan& plan, const std::vector<std::int32_t>& replicas) {
    ProgressLine line;
    const RestoreLayout layout = RestoreLayout::of(config_, cluster_id_, replicas);
    if (config_.node_id.value == replicas.front()) {
      const auto written = write_restored_logs(store, disk_, config_.log_dirs, plan, layout,
                                               [&line](std::string_view text) { line.set(text); });
      if (!written) return failed_write(written.error());
    }
    MetadataImage formatted;
    MetadataChanges changes;
    for (const OwnedBytes& frame : bootstrap_) std::ignore = formatted.apply(frame, changes);
    // The users of `muir format --add-scram` come last, because the new nodes may authenticate as them.
    const auto users = std::ranges::stable_partition(bootstrap_, [](const OwnedBytes& frame) {
      const auto head = read_record_head(frame);
      return !head || head->type != MetadataRecordType::USER_SCRAM_CREDENTIAL_RECORD;
    });
    const auto records = restored_metadata_records(plan, layout, config_, formatted.features);
    bootstrap_.insert(users.begin(), records.begin(), records.end());
    const auto done =
        write_bootstrap_checkpoint(disk_, config_.metadata_log_dir, bootstrap_, system_clock().wall_ms()).run_inline();
    if (!done) return failed_write({.message = done.error().message()});
    const auto effective = read_bootstrap_checkpoint(disk_, config_.metadata_log_dir).run_inline();
    if (!effective || *effective != bootstrap_) {
      return invalid_config(
          fmt::format("The snapshot of kafka-storage overrides the restored topics. {}", kFormatAgain));
    }
    return {};
  }

 private:
  static ConfigError failed_write(const storage::StoreError& error) {
    return invalid_config(
        fmt::format("Failed to write the log directories: {}. {}{}", error.message,
                    storage::is_lost_object(error) ? "To restore without that object, move it out of the store. " : "",
                    kFormatAgain));
  }

  bool has_log(const std::string& path) {
    const auto names = disk_.list(path).get();
    return !names || std::ranges::any_of(*names, [&](const std::string& name) {
      if (name == "__cluster_metadata-0") return has_log(path + "/" + name);
      return name.ends_with(storage::kLogSuffix) || storage::parse_partition_directory(name).has_value();
    });
  }

  const BrokerConfig& config_;
  storage::PosixDisk disk_{holds_credentials};
  std::vector<std::unique_ptr<storage::DiskLock>> locks_;
  std::string cluster_id_;
  std::vector<OwnedBytes> bootstrap_;
};

void print_restore_plan(const RestorePlan& plan) {
  boost::json::array rows;
  for (const auto& [name, topic] : plan.topics) {
    for (std::int32_t index = 0; const RestoredPartition& partition : topic.partitions) {
      std::int64_t bytes = partition.chain ? partition.chain->size_bytes() : 0;
      for (const storage::RemoteSegment& segment : partition.segments) bytes += segment.size_bytes;
      rows.push_back(boost::json::object{{"topic", name},
                                         {"id", topic.id.to_string()},
                                         {"partition", index++},
                                         {"start", partition.start_offset.value},
                                         {"end", partition.end_offset.value},
                                         {"segments", std::ssize(partition.segments)},
                                         {"bytes", bytes}});
    }
  }
  Report report(output_has_colors());
  if (!rows.empty()) {
    report.add_table(rows, {{"TOPIC", "topic"},
                            {"ID", "id"},
                            {"PARTITION", "partition"},
                            {"START-OFFSET", "start"},
                            {"END-OFFSET", "end"},
                            {"SEGMENTS", "segments"},
                            {"SIZE", "bytes", bytes_text}});
  }
  for (const std::string& note : plan.notes) report.add_sentence(note);
  for (const std::string& loss : plan.losses) report.add_sentence("Loss: " + loss);
  fmt::print("{}\n", report.text());
  std::fflush(stdout);
}

storage::StoreResult<RestorePlan> plan_with_progress(const TieredStore& store, const RestoreChoice& choice) {
  ProgressLine line;
  return plan_restore(store, choice, [&line](std::string_view text) { line.set(text); });
}

}  // namespace

ConfigResult<> restore_node(const BrokerConfig& config, const TieredStore& store, const RestoreOptions& options) {
  const auto replicas = parse_restored_replicas(config, options.replicas);
  if (!replicas && (options.executes || !options.replicas.empty())) return replicas.error();
  FreshNode node(config);
  if (options.executes) {
    if (auto opened = node.open(); !opened) return opened;
  }
  auto plan = plan_with_progress(
      store, {options.topics, options.lineage, config.value("muir.tiered.secrets.key.file").value_or("")});
  if (!plan) return invalid_config(store.description + ": " + plan.error().message);
  const MetadataImage& state = plan->backup.image;
  if (state.acls.all().size() > 0 && config.value("authorizer.class.name").value_or("").empty())
    plan->losses.emplace_back(
        "The ACLs would not apply, because this node has no authorizer.class.name. It needs the key to start, if only "
        "with an empty value.");
  const auto is_tenant = [](const auto& record) { return record.first.ends_with("/setting/secret"); };
  if (config.is_broker && std::ranges::any_of(plan->backup.tenants, is_tenant) &&
      !config.given().contains("muir.tenants.listeners"))
    plan->losses.emplace_back("Every client would see all tenants, because this node has no muir.tenants.listeners.");
  if (replicas && config.is_broker && std::ranges::count(*replicas, config.node_id.value) == 0)
    plan->notes.emplace_back("This broker gets no replica, because --replicas does not name it.");
  print_restore_plan(*plan);
  if (plan->topics.empty() && plan->backup.tenants.empty() && state.acls.all().size() + state.scram.all().size() == 0)
    return invalid_config(store.description + " has no complete segment. Check the bucket and the prefix.");
  if (!plan->losses.empty() && !options.accepts_loss) {
    return invalid_config(
        "Some records cannot be restored, or some of the state. Supply what the lines with \"Loss\" name, or add "
        "--accept-loss.");
  }
  if (!options.executes) {
    fmt::print("Nothing was changed. Add --execute to restore these topics.\n");
    return {};
  }
  if (const auto noted = remember_store(config.metadata_log_dir, store); !noted)
    return invalid_config(noted.error().message);
  if (auto written = node.write(store, *plan, *replicas); !written) return written;
  fmt::print(
      "Node {} is restored. Before you start any node, this command must have run on every controller and on broker "
      "{}.\n"
      "The cluster only reads the store, and expires nothing there, until you run `muir tiered take-over`.\n",
      config.node_id.value, replicas->front());
  return {};
}

}  // namespace muir::server
