#include "server/cli/commands/migrate_command.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/commands/terminal.h"
#include "server/cli/commands/verbs.h"
#include "server/cli/target/cluster_target.h"
#include "server/config/files/config_text.h"
#include "server/process/migration/migration_check.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

namespace json = boost::json;

std::string report_as_json(const json::value& value) { return escape_controls(json::serialize(value)) + "\n"; }

bool stops_start(const json::value& finding) { return finding.at("level").as_string() == "stops_start"; }

std::string removed_text(const json::value& keys) {
  std::vector<std::string> names;
  for (const json::value& key : keys.as_array()) names.push_back(cell_text(key));
  return join(names, ", ");
}

void show_finding(const json::value& finding, Report& report) {
  static const std::map<std::string, std::string_view> kTitles{{"stops_start", "Stops the start"},
                                                               {"needs_change", "Needs a change"},
                                                               {"unsafe_to_stop", "Unsafe to stop"},
                                                               {"no_effect", "Has no effect"},
                                                               {"not_checked", "Not checked"}};
  std::vector<Column> lines{{kTitles.at(cell_text(finding.at("level"))), "subject", cell_text, stops_start},
                            {"  found", "found"}};
  if (!finding.at("remedy").is_null()) lines.push_back({"  remedy", "remedy"});
  if (!finding.at("remove").as_array().empty()) lines.push_back({"  then remove", "remove", removed_text});
  if (!finding.at("set").as_object().empty()) lines.push_back({"  then set", "set"});
  report.add_fields(finding, lines);
}

std::string_view stop_verdict(const json::value& result) {
  if (result.at("is_running").is_null()) return "";
  if (!result.at("is_running").as_bool()) return " No process uses its directories.";
  const json::value& is_safe = result.at("is_safe_to_stop");
  if (is_safe.is_null()) return " Whether it is safe to stop the node now is not known.";
  return is_safe.as_bool() ? " It is safe to stop the node now." : " It is not safe to stop the node now.";
}

std::string report_text_of(const json::value& result) {
  Report report(output_has_colors());
  json::array working;
  std::map<std::string, int> counts;
  for (const json::value& finding : result.at("findings").as_array()) {
    const std::string level = cell_text(finding.at("level"));
    ++counts[level];
    if (level == "works")
      working.push_back(finding);
    else
      show_finding(finding, report);
  }
  if (!working.empty()) report.add_table(working, {{"WORKS", "subject"}, {"FOUND", "found"}});
  report.add_sentence(fmt::format("Muir would {}start on this node (stops the start: {}, needs a change: {}).{}",
                                  result.at("would_start").as_bool() ? "" : "not ", counts["stops_start"],
                                  counts["needs_change"], stop_verdict(result)));
  return report.text();
}

}  // namespace

MigrateCommand::MigrateCommand(const Command& program)
    : command_(program.add_command("migrate", "Replace the nodes of an Apache Kafka cluster")) {
  command_.require_command();
  const Command check =
      command_.add_command("check", "Say whether Muir would start in place of a Java node; changes nothing");
  check.set_example("muir migrate check /etc/kafka/server.properties -b localhost:9092");
  const Command settings = check.add_group("The settings of the node", 1, 2);
  settings.add("FILE", file_, "Its server.properties");
  settings.add("--env-config", env_config_, "Also the variables of an image: apache, confluent, bitnami or auto");
  check.add("--override", overrides_, "KEY=VALUE, overrides the file; may be repeated").take_one_value();
  const Command common = check.add_group("Connection and output", 0, 0);
  cluster_.add_to(common, "none");
  common.add("--timeout-ms", cluster_.timeout_ms, "Maximum wait for each response; default: 30000");
  add_output_option(common, is_json_);
  common.add_flag("--json", is_json_, "The same as --output json");
  check.set_action([this] { return run(); });
}

int MigrateCommand::reject(const std::string& why) const {
  const operations::OperationError error = operations::invalid_argument(why);
  if (is_json_) {
    json::object result;
    result["error"] = json::object{{"name", error.name()}, {"message", error.message}};
    write_output(report_as_json(result));
  }
  fail(escape_controls(error.message));
  return Verbs::kInvalidArgument;
}

int MigrateCommand::run() const {
  std::error_code ignored;
  if (file_) {
    if (std::filesystem::is_other(*file_, ignored))
      return reject(*file_ + " is read more than once: name a regular file.");
    if (const auto text = read_named_file(*file_); !text) return reject(text.error().message);
  }
  if (const auto keys = with_overrides({}, overrides_); !keys) return reject("--override needs KEY=VALUE.");
  auto target = ClusterTarget::resolve(cluster_);
  if (!target) return reject(target.error().message);
  if (!target->is_named() && !cluster_.command_config.empty())
    return reject("--command-config needs --bootstrap-server, or bootstrap.servers in the file.");
  const auto timeout = target->take_timeout(cluster_);
  if (!timeout) return reject(timeout.error().message);
  target->print_warnings();
  operations::ClusterConnection cluster(target->bootstrap_servers(), target->dialer(), {*timeout, {}});

  const json::value result =
      migration::check_migration({file_, overrides_, env_config_}, target->is_named() ? &cluster : nullptr);
  if (!write_output(is_json_ ? report_as_json(result) : report_text_of(result)))
    return fail("Failed to write the result: " + last_system_error().message());
  return result.at("would_start").as_bool() ? Verbs::kDone : Verbs::kRefused;
}

}  // namespace muir::server
