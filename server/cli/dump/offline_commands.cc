#include "server/cli/dump/offline_commands.h"

#include <cstdio>
#include <map>
#include <set>
#include <vector>

#include "server/cli/dump/remains_command.h"
#include "server/config/files/config_text.h"
#include "server/kraft/quorum/format/feature_levels.h"
#include "server/process/start/configuration_file.h"
#include "storage/log/files/meta_properties.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

Command add_log_dump(const Command& program) {
  const Command log = program.add_command("log", "Read the files of a log directory");
  log.require_command();
  add_remains_command(log);
  return log.add_command("dump", "Print segments, indexes and snapshots, as kafka-dump-log does");
}

void add_decoder_class(const Command& command, const std::string& part, FieldDecoder& decoder) {
  const std::string package = "org.apache.kafka.tools.api.";
  const std::map<std::string, FieldDecoder> classes = {{package + "StringDecoder", FieldDecoder::string},
                                                       {package + "IntegerDecoder", FieldDecoder::integer},
                                                       {package + "LongDecoder", FieldDecoder::long_integer}};
  command.add_choice("--" + part + "-decoder-class", decoder, classes, package + "{String,Integer,Long}Decoder",
                     "How to print each " + part + "; default: as a string");
}

DumpResult<> dump_file(const FileDump& dump) {
  const std::string suffix = dump.path.extension();
  if (suffix == ".log") return dump_segment(dump);
  if (suffix == ".checkpoint") return dump_metadata_snapshot(dump);
  if (suffix == ".index") return dump_offset_index(dump);
  if (suffix == ".timeindex") return dump_time_index(dump);
  if (suffix == ".txnindex") return dump_transaction_index(dump);
  if (suffix == ".snapshot") return dump_producer_snapshot(dump);
  if (suffix.empty()) return dump_error("the name has no suffix that says what kind of file it is");
  fmt::print(stderr, "Ignoring unknown file {}\n", dump.path.string());
  return {};
}

// What the log directories of a node say about themselves.
struct StorageInfo {
  std::vector<std::string> directories;
  std::vector<std::string> problems;
  std::optional<storage::MetaProperties> first;

  void add(const std::string& directory) {
    std::error_code error;
    const auto status = std::filesystem::status(directory, error);
    if (!std::filesystem::is_directory(status)) {
      problems.push_back(directory + (std::filesystem::exists(status) ? " is not a directory" : " does not exist"));
      return;
    }
    directories.push_back(directory);
    const std::string path = std::filesystem::path(directory) / storage::kMetaPropertiesFile;
    if (std::filesystem::exists(path, error) || error)
      add_properties(path);
    else
      problems.push_back(directory + " is not formatted.");
  }

  void add_properties(const std::string& path) {
    const auto text = read_named_file(path);
    const auto properties = storage::parse_meta_properties(text ? *text : "");
    if (!text || !properties)
      problems.push_back("Error loading " + path + ": " + (text ? properties.error().message() : text.error().message));
    else if (!first)
      first = *properties;
    else if (first->cluster_id != properties->cluster_id)
      problems.emplace_back("Mismatched cluster IDs between storage directories.");
    else if (first->node_id != properties->node_id)
      problems.emplace_back("Mismatched node IDs between storage directories.");
  }
};

void print_list(std::string_view one, std::string_view several, const std::vector<std::string>& lines) {
  if (!lines.empty()) fmt::print("Found {}:\n  {}\n\n", lines.size() == 1 ? one : several, join(lines, "\n  "));
}

int print_storage_info(const std::string& config_file) {
  const auto loaded = load_configuration({.file = config_file});
  if (!loaded) return fail(loaded.error().message);
  std::set<std::string> directories(loaded->config.log_dirs.begin(), loaded->config.log_dirs.end());
  directories.insert(loaded->config.metadata_log_dir);
  StorageInfo info;
  for (const std::string& directory : directories) info.add(directory);
  print_list("log directory", "log directories", info.directories);
  if (const auto& meta = info.first)
    fmt::print("Found metadata: {{cluster.id={}, {}node.id={}, version=1}}\n\n", meta->cluster_id,
               meta->directory_id ? "directory.id=" + meta->directory_id->to_string() + ", " : "", meta->node_id.value);
  print_list("problem", "problems", info.problems);
  return info.problems.empty() ? 0 : 1;
}

int print_version_mapping(const std::optional<std::string>& release_version) {
  FeatureLevel version = kMetadataVersionMax;
  if (release_version) {
    const auto parsed = parse_release_version(*release_version);
    if (!parsed) return fail(parsed.error());
    version = *parsed;
  }
  const bool has_dynamic_quorums = version >= *parse_release_version("3.9-IV0");
  const auto levels = effective_feature_levels(version, {}, has_dynamic_quorums);
  if (!levels) return fail(levels.error());
  fmt::print("metadata.version={} ({})\n", version, release_version.value_or(metadata_version_name(version)));
  for (const std::string_view feature : {kKRaftVersionFeature, kTransactionVersionFeature, kGroupVersionFeature,
                                         kElrFeature, kShareVersionFeature, kStreamsVersionFeature})
    fmt::print("{}={}\n", feature, levels->at(std::string(feature)));
  return 0;
}

std::string describe_feature(std::string_view name, FeatureLevel level) {
  const std::string text = fmt::format("{}={}", name, level);
  return name == kMetadataVersionFeature ? fmt::format("{} ({})", text, metadata_version_name(level)) : text;
}

int print_feature_dependencies(const std::vector<std::string>& features) {
  for (const std::string& text : features) {
    const auto feature = parse_feature_level(text);
    if (!feature) return fail(feature.error());
    const auto required = required_metadata_version(feature->first, feature->second);
    if (!required) return fail(required.error());
    const std::string described = describe_feature(feature->first, feature->second);
    if (*required == 0)
      fmt::print("{} has no dependencies.\n", described);
    else
      fmt::print("{} requires:\n    {}\n", described, describe_feature(kMetadataVersionFeature, *required));
  }
  return 0;
}

}  // namespace

LogDumpCommand::LogDumpCommand(const Command& program) : command_(add_log_dump(program)) {
  command_.add("--files", files_, "Files to print: FILE,...").required();
  command_.add_flag("--deep-iteration", options_.deep_iteration, "Print a line for each record, too");
  command_.add_flag("--print-data-log", options_.print_data_log, "Print the keys and values of the records, too");
  command_.add_flag("--skip-record-metadata", options_.skip_record_metadata, "Print only keys and values of records");
  command_.add_flag("--offsets-decoder", decodes_offsets_, "Decode records of __consumer_offsets");
  command_.add_flag("--transaction-log-decoder", decodes_transactions_, "Decode records of __transaction_state");
  command_.add_flag("--cluster-metadata-decoder", decodes_metadata_, "Decode records of __cluster_metadata");
  command_.add_flag("--share-group-state-decoder", decodes_share_state_, "Decode records of __share_group_state");
  command_.add_flag("--remote-log-metadata-decoder", decodes_remote_, "Decode records of __remote_log_metadata");
  add_decoder_class(command_, "key", options_.decoders.key);
  add_decoder_class(command_, "value", options_.decoders.value);
  command_.add_flag("--verify-index-only", options_.verify_index_only, "Compare indexes with their segments only");
  command_.add_flag("--index-sanity-check", options_.index_sanity_check, "Check the size and the ends of indexes only");
  command_.add("--max-bytes", options_.max_bytes, "Read at most this many bytes of each segment");
  command_.add("--max-message-size", options_.max_message_size, "Size of the largest batch that an index points to")
      .show_default();
  command_.set_example("muir log dump --print-data-log --files data/orders-0/00000000000000000000.log");
  command_.set_action([this] { return run(); });
}

DumpOptions LogDumpCommand::chosen_options() const {
  DumpOptions options = options_;
  RecordDecoders& decoders = options.decoders;
  // Of several decoders Kafka takes the one that is last here.
  if (decodes_share_state_) decoders.kind = LogKind::share_group_state;
  if (decodes_remote_) decoders.kind = LogKind::remote_metadata;
  if (decodes_metadata_) decoders.kind = LogKind::cluster_metadata;
  if (decodes_transactions_) decoders.kind = LogKind::transactions;
  if (decodes_offsets_) decoders.kind = LogKind::offsets;
  options.print_data_log = options.print_data_log || decoders.kind != LogKind::plain ||
                           decoders.key != FieldDecoder::unset || decoders.value != FieldDecoder::unset;
  options.deep_iteration = options.deep_iteration || options.print_data_log;
  return options;
}

int LogDumpCommand::run() const {
  if (options_.max_bytes < 0 || options_.max_message_size < 0)
    return fail("--max-bytes and --max-message-size must not be negative");
  if (files_.empty()) return fail("--files names no file");
  const DumpOptions options = chosen_options();
  DumpFindings findings;
  for (const std::string& file : split_list(files_)) {
    if (file.empty()) continue;
    print_dump_line("Dumping " + file);
    const auto dumped = dump_file({file, options, findings});
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return fail("cannot write to standard output");
    if (!dumped) return fail(file + ": " + dumped.error().message);
  }
  fmt::print(stderr, "{}{}{}{}{}", findings.index_mismatches, findings.timestamp_mismatches,
             findings.timestamps_out_of_order, findings.offsets_not_found, findings.offset_gaps);
  return 0;
}

StorageCommand::StorageCommand(const Command& program)
    : command_(program.add_command("storage", "Inspect log directories and feature levels, as kafka-storage does")),
      info_(command_.add_command("info", "Show whether the log directories are formatted, and for which cluster")) {
  command_.require_command();
  info_.add("-c,--config", config_file_, "Settings in the format of Kafka's server.properties").required().take_last();
  info_.set_example("muir storage info -c server.properties");
  const Command mapping = command_.add_command("version-mapping", "Show the feature levels of a release");
  mapping.add("-r,--release-version", release_version_, "Release, for example 4.3; default: the latest").take_last();
  mapping.set_example("muir storage version-mapping -r 4.3");
  info_.set_action([this] { return print_storage_info(config_file_); });
  mapping.set_action([this] { return print_version_mapping(release_version_); });
  const Command dependencies = command_.add_command("feature-dependencies", "Show what the level of a feature needs");
  dependencies.add("-f,--feature", features_, "Level of a feature: NAME=LEVEL").required();
  dependencies.set_example("muir storage feature-dependencies -f eligible.leader.replicas.version=1");
  dependencies.set_action([this] { return print_feature_dependencies(features_); });
}

}  // namespace muir::server
