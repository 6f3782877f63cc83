#include "server/cli/commands/group_verbs.h"

#include <chrono>
#include <memory>

#include <fmt/format.h>

#include "server/cli/target/time_option.h"
#include "server/client/admin/group_lags.h"
#include "server/client/admin/groups.h"
#include "server/config/files/config_text.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::ClusterConnection;
using operations::invalid_argument;
using operations::JsonResult;
using operations::OffsetReset;
using operations::OperationResult;

struct GroupOptions {
  std::string group_id;
  std::vector<std::string> topics;
  bool has_all_topics = false;
  bool is_to_earliest = false;
  bool is_to_latest = false;
  std::string offset;
  std::string time;
  std::optional<std::int64_t> shift;
  bool is_dry_run = false;
  bool is_confirmed = false;
};

// Parses NAME or NAME:PARTITION,...
OperationResult<> add_topic(const std::string& text, OffsetReset& reset) {
  const std::size_t colon = text.find(':');
  const auto [topic, is_new] = reset.topics.try_emplace(text.substr(0, colon));
  if (!is_new) return invalid_argument(fmt::format("The topic {} is given twice.", topic->first));
  if (colon == std::string::npos) return {};
  auto malformed = invalid_argument(fmt::format("--topic needs NAME or NAME:PARTITION,..., not '{}'.", text));
  for (const std::string& word : split_list(text.substr(colon + 1))) {
    const auto partition = parse_non_negative<std::int32_t>(word);
    if (!partition) return malformed;
    topic->second.insert(*partition);
  }
  if (topic->second.empty()) return malformed;
  return {};
}

JsonResult reset(ClusterConnection& cluster, const GroupOptions& options, bool deletes = false) {
  OffsetReset reset{.group_id = options.group_id, .is_dry_run = !options.is_confirmed};
  for (const std::string& topic : options.topics)
    if (const auto added = add_topic(topic, reset); !added) return added.error();
  if (reset.topics.empty() && !options.has_all_topics) return invalid_argument("Give --topic or --all-topics.");
  if (!options.offset.empty()) {
    const auto offset = parse_non_negative<std::int64_t>(options.offset);
    if (!offset) return invalid_argument(fmt::format("--to-offset needs a number from 0, not '{}'.", options.offset));
    reset.target = OffsetReset::Target::offset;
    reset.value = *offset;
  } else if (!options.time.empty()) {
    const auto time = read_time_option(options.time);
    if (!time)
      return invalid_argument("--to-time needs a time such as " + kTimeForms + ", not '" + options.time + "'.");
    reset.target = OffsetReset::Target::time;
    reset.value = *time;
  } else if (options.shift) {
    reset.target = OffsetReset::Target::shift;
    reset.value = *options.shift;
  } else if (deletes) {
    reset.target = OffsetReset::Target::none;
  } else if (options.is_to_latest) {
    reset.target = OffsetReset::Target::latest;
  } else if (!options.is_to_earliest) {
    return invalid_argument("Give the new position.");
  }
  return reset_offsets(cluster, reset);
}

JsonResult remove_groups(ClusterConnection& cluster, const GroupOptions& options) {
  if (options.is_confirmed) return delete_group(cluster, options.group_id);
  const auto group = describe_group(cluster, options.group_id);
  if (!group) return group.error();
  return invalid_argument(
      fmt::format("This would delete the group {} with all its offsets: partitions {}. Add --yes to do it.",
                  options.group_id, group->at("offsets").as_array().size()));
}

std::string assignment_text(const json::value& assignment) {
  std::vector<std::string> topics;
  for (const json::value& topic : assignment.as_array())
    topics.push_back(cell_text(topic.at("topic")) + ":" + cell_text(topic.at("partitions")));
  return topics.empty() ? "-" : join(topics, " ");
}

void show_groups(const json::value& result, Report& report) {
  report.add_table(result.at("groups"), {{"GROUP", "group_id"},
                                         {"TYPE", "type"},
                                         {"STATE", "state"},
                                         {"PROTOCOL", "protocol_type"},
                                         {"COORDINATOR", "coordinator_id"}});
}

void show_group_lags(const json::value& result, Report& report) {
  report.add_table(result.at("groups"), {{"GROUP", "group_id"},
                                         {"TYPE", "type"},
                                         {"MEMBERS", "member_count"},
                                         {"LAG", "lag"},
                                         {"SECONDS", "lag_seconds"},
                                         {"PROGRESS", "status"}});
}

void show_group(const json::value& result, Report& report) {
  report.add_fields(result, {{"Group", "group_id"},
                             {"Type", "type"},
                             {"State", "state"},
                             {"Assignor", "assignor"},
                             {"Coordinator", "coordinator_id"},
                             {"Lag", "lag"},
                             {"Lag seconds", "lag_seconds"},
                             {"Progress", "status"},
                             {"Reason", "status", reason_text}});
  if (!result.at("members").as_array().empty()) {
    report.add_table(result.at("members"), {{"MEMBER", "member_id"},
                                            {"INSTANCE", "instance_id"},
                                            {"CLIENT", "client_id"},
                                            {"HOST", "host"},
                                            {"ASSIGNMENT", "assignment", assignment_text}});
  }
  report.add_table(result.at("offsets"), {{"TOPIC", "topic"},
                                          {"PARTITION", "partition"},
                                          {"OFFSET", "offset"},
                                          {"END-OFFSET", "end_offset"},
                                          {"LAG", "lag"},
                                          {"MEMBERS", "member_ids"},
                                          {"SECONDS", "lag_seconds"},
                                          {"PROGRESS", "status"}});
}

void show_deleted_groups(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Deleted the group {}.", cell_text(result.at("group_id"))));
}

void show_reset(const json::value& result, Report& report) {
  report.add_table(
      result.at("offsets"),
      {{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"OLD-OFFSET", "old_offset"}, {"NEW-OFFSET", "new_offset"}});
  report.add_sentence(result.at("is_dry_run").as_bool()
                          ? "Nothing was changed. Add --execute to reset the offsets."
                          : fmt::format("Reset the offsets of the group {}.", cell_text(result.at("group_id"))));
}

void show_deleted_offsets(const json::value& result, Report& report) {
  report.add_table(result.at("offsets"), {{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"OFFSET", "old_offset"}});
  report.add_sentence(result.at("is_dry_run").as_bool() ? "Nothing was changed. Add --yes to delete these offsets."
                                                        : "Deleted these offsets.");
}

void add_partition_options(const Command& command, GroupOptions& options) {
  const Command partitions = command.add_group("Partitions", 1, 1);
  partitions.add("-t,--topic", options.topics, "NAME or NAME:PARTITION,...; may be repeated")
      .take_one_value()
      .not_empty();
  partitions.add_flag("--all-topics", options.has_all_topics, "All partitions for which the group has offsets");
}

void add_reset_options(const Command& command, GroupOptions& options) {
  add_partition_options(command, options);
  const Command position = command.add_group("New position", 1, 1);
  position.add_flag("--to-earliest", options.is_to_earliest, "The first record");
  position.add_flag("--to-latest", options.is_to_latest, "The end");
  position.add("--to-offset", options.offset, "This offset, or the nearest one that a partition has").not_empty();
  position.add("--to-time", options.time, "The first record from this time on: " + kTimeForms).not_empty();
  position.add("--shift-by", options.shift, "So many offsets later; earlier if it is negative");
  const Command mode = command.add_group("Mode", 0, 1);
  mode.add_flag("--dry-run", options.is_dry_run, "Only show the new offsets; this is the default");
  mode.add_flag("--execute", options.is_confirmed, "Change the offsets");
}

}  // namespace

void add_group_verbs(Verbs& verbs, const Command& group) {
  const auto options = std::make_shared<GroupOptions>();
  const auto add_with_id = [&](Verb verb) {
    const Command command = verbs.add(group, std::move(verb));
    command.add("GROUP", options->group_id, "Id of the group").required();
    return command;
  };
  verbs.add(group, {"list", "List the groups of all types", "muir group list", operations::list_groups, show_groups});
  verbs.add(group,
            {"lag", "Show the lag of all groups, and whether they keep up", "muir group lag",
             [](ClusterConnection& cluster) { return list_group_lags(cluster, std::nullopt); }, show_group_lags});
  add_with_id({"describe", "Show the members, offsets and lag of a group", "muir group describe billing",
               [options](ClusterConnection& cluster) { return describe_group(cluster, options->group_id); },
               show_group});
  add_with_id({"delete", "Delete a group without members, and its offsets", "muir group delete billing --yes",
               [options](ClusterConnection& cluster) { return remove_groups(cluster, *options); }, show_deleted_groups,
               Verb::Effect::destructive})
      .add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be deleted");
  const Command command = add_with_id({"reset-offsets", "Move the offsets of a group without members",
                                       "muir group reset-offsets billing --topic orders --to-earliest --execute",
                                       [options](ClusterConnection& cluster) { return reset(cluster, *options); },
                                       show_reset, Verb::Effect::destructive});
  add_reset_options(command, *options);
  const Command deletion =
      add_with_id({"delete-offsets", "Delete the offsets of topics that a group does not read any more",
                   "muir group delete-offsets billing --topic orders --yes",
                   [options](ClusterConnection& cluster) { return reset(cluster, *options, true); },
                   show_deleted_offsets, Verb::Effect::destructive, exit_code_of_preview});
  add_partition_options(deletion, *options);
  deletion.add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be deleted");
}

}  // namespace muir::server
