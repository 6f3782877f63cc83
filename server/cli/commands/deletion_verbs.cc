#include "server/cli/commands/deletion_verbs.h"

#include <fmt/format.h>

#include "server/client/admin/time_argument.h"
#include "server/client/links/deletion_client.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::JsonResult;

struct DeletionOptions {
  DeletionQuery query;
  std::optional<std::string> since;
  bool is_confirmed = false;
};

std::string moment_text(const json::value& ms) { return time_in_utc(ms.as_int64()); }

void show_deletions(const json::value& result, Report& report) {
  report.add_table(result.at("deletions"), {{"TOPIC", "name"},
                                            {"KIND", "kind"},
                                            {"DELETED", "deleted_ms", moment_text},
                                            {"BY", "user"},
                                            {"KEPT-UNTIL", "until_ms", moment_text},
                                            {"OFFSETS", "offset_count"},
                                            {"ID", "id"},
                                            {"PROBLEM", "problem"}});
  if (result.at("retention_ms") == 0)
    report.add_sentence("Deletions are not kept: the controller has no muir.undelete.retention.ms.");
}

void show_returns(const json::value& result, Report& report) {
  report.add_table(result.at("deletions"), {{"UNDELETED", "name"},
                                            {"KIND", "kind"},
                                            {"AS", "new_name"},
                                            {"PARTITIONS", "partition_count"},
                                            {"OFFSETS", "offset_count"},
                                            {"PROBLEM", "problem"}});
}

void show_purge(const json::value& result, Report& report) {
  report.add_fields(result, {{"Purged deletions", "purged_count"}});
}

void show_protections(const json::value& result, Report& report) {
  report.add_table(result.at("protections"), {{"PATTERN", "pattern"}, {"BY", "user"}});
}

void show_matches(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Done. Topics that match now: {}.", cell_text(result.at("topic_count"))));
}

JsonResult run_deletion_verb(operations::ClusterConnection& cluster, const std::string& verb, DeletionOptions options) {
  if (options.since) {
    const auto ago = parse_period(*options.since);
    const std::int64_t now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    // A bare number is more likely a period without its unit than a moment in 1970.
    const auto since = ago ? std::max<std::int64_t>(now_ms - *ago, 0) : parse_time(*options.since);
    if (!since || *since > now_ms || (!ago && *since < now_ms / 2))
      return operations::invalid_argument(
          "--since takes a past time such as 2027-01-31T14:00:00 (UTC), or a period such as 30m or 2h.");
    options.query.since_ms = *since;
  }
  const bool has_choice = options.since || !options.query.topic.empty() || !options.query.id.empty();
  if (!has_choice && (verb == "purge" || verb == "undelete"))
    return operations::invalid_argument("Give the name of a topic, --id or --since.");
  if (verb != "purge" || options.is_confirmed) return ask_about_deletions(cluster, verb, options.query);
  JsonResult listed = ask_about_deletions(cluster, "deleted", options.query);
  if (!listed) return listed;
  std::string names;
  for (const json::value& row : listed->at("deletions").as_array()) names += " " + cell_text(row.at("name"));
  if (names.empty()) return operations::invalid_argument("No such deletion is kept. See `muir topic deleted`.");
  return operations::invalid_argument(fmt::format("This would remove what is kept of:{}. Add --yes to do it.", names));
}

}  // namespace

void add_deletion_verbs(Verbs& verbs, const Command& topic) {
  const auto options = std::make_shared<DeletionOptions>();
  const auto add = [&](Verb verb) {
    verb.run = [options, name = verb.name](operations::ClusterConnection& cluster) {
      return run_deletion_verb(cluster, name, *options);
    };
    const Command command = verbs.add(topic, std::move(verb));
    command.add("--tenant", options->query.tenant, "As the operator, use the topics of this tenant").not_empty();
    return command;
  };
  const Command list =
      add({"deleted", "List the deletions that can be undone", "muir topic deleted", {}, show_deletions});
  const Command undelete =
      add({"undelete", "Bring back deleted topics or records", "muir topic undelete --since 2h", {}, show_returns});
  const Command purge = add({"purge",
                             "Remove what is kept of deletions",
                             "muir topic purge orders --yes",
                             {},
                             show_purge,
                             Verb::Effect::destructive});
  for (const Command& command : {list, undelete, purge}) {
    command.add("NAME", options->query.topic, "Name that the topic had").not_empty();
    command.add("--id", options->query.id, "Only the deletion with this id").not_empty();
    command.add("--since", options->since, "All deletions since a time in UTC, or in the last 30m, 2h and so on");
  }
  undelete.add("--as", options->query.new_name, "New name; default: the old one, or NAME-undeleted if that is taken")
      .not_empty();
  undelete.add_flag("--accept-loss", options->query.accepts_loss, "Do it although partitions are incomplete");
  undelete.add("--accept", options->query.accepted, "new-readers: do it although more users may read the topic now");
  purge.add_flag("--yes", options->is_confirmed, "Do it; without this, only say what would be removed");
  const Command protect = add({"protect",
                               "Reject the deletion of topics and their records",
                               "muir topic protect 'orders-*'",
                               {},
                               show_matches});
  const Command unprotect =
      add({"unprotect", "Remove a protection", "muir topic unprotect 'orders-*'", {}, show_matches});
  for (const Command& command : {protect, unprotect})
    command.add("PATTERN", options->query.topic, "Name of a topic; * stands for any text").required();
  add({"protected", "List the protections", "muir topic protected", {}, show_protections});
}

}  // namespace muir::server
