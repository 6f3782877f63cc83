#include "server/cli/commands/verbs.h"

#include <cstdio>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/commands/terminal.h"
#include "server/cli/target/cluster_target.h"

namespace muir::server {
namespace {

namespace json = boost::json;

std::string json_line(const json::value& value) { return escape_controls(json::serialize(value)) + "\n"; }

}  // namespace

Command Verbs::add(const Command& parent, Verb verb) {
  const Command command = parent.add_command(verb.name, verb.description);
  command.set_example(verb.example);
  const Command common = command.add_group("Connection and output", 0, 0);
  cluster_.add_to(common);
  common.add("--timeout-ms", cluster_.timeout_ms,
             "Maximum wait for each response, leader or coordinator; default: 30000");
  add_output_option(common, is_json_);
  command.set_action([this, chosen = std::move(verb)] {
    const operations::JsonResult result = run(chosen);
    const int code = result ? print_result(*result, is_json_, chosen.show) : print_error(result.error(), is_json_);
    return code == kDone && chosen.exit_code != nullptr ? chosen.exit_code(*result) : code;
  });
  return command;
}

void Verbs::add_json_flag(const Command& command) { command.add_flag("--json", is_json_, "Short for --output json"); }

operations::JsonResult Verbs::run(const Verb& verb) const {
  auto target = ClusterTarget::resolve(cluster_);
  if (!target) return operations::invalid_argument(target.error().message);
  const auto timeout = target->take_timeout(cluster_);
  if (!timeout) return operations::invalid_argument(timeout.error().message);
  target->print_warnings();
  ProgressLine progress;
  operations::ClusterConnection cluster(target->bootstrap_servers(), target->dialer(),
                                        {*timeout, [&progress](std::string_view text) { progress.set(text); }});
  if (verb.effect == Verb::Effect::destructive) {
    const auto identity = target->identify(cluster);
    if (!identity) return identity.error();
    progress.print_above(*identity);
  }
  return verb.run(cluster);
}

Verbs::ExitCode Verbs::print_result(const json::value& result, bool is_json, Verb::Show show) {
  Report report(output_has_colors());
  if (!is_json) show(result, report);
  if (!write_output(is_json ? json_line(result) : report.text())) {
    print_notice("muir", "Failed to write the result: " + last_system_error().message());
    return kRefused;
  }
  if (!result.is_object()) return kDone;
  if (const json::value* const warnings = result.as_object().if_contains("warnings"))
    for (const json::value& warning : warnings->as_array()) print_notice("muir", "warning: " + cell_text(warning));
  const json::value* const is_healthy = result.as_object().if_contains("is_healthy");
  return is_healthy != nullptr && !is_healthy->as_bool() ? kUnhealthy : kDone;
}

Verbs::ExitCode Verbs::print_error(const operations::OperationError& error, bool is_json) {
  using Cause = operations::OperationError::Cause;
  if (is_json) {
    json::object result;
    result["error"] = json::object{{"name", error.name()}, {"message", error.message}};
    write_output(json_line(result));
  }
  print_notice("muir", error.to_string());
  if (error.cause == Cause::invalid_argument) return kInvalidArgument;
  return error.cause == Cause::unreachable ? kUnreachable : kRefused;
}

operations::OperationResult<std::map<std::string, std::string>> parse_assignments(
    const std::vector<std::string>& words) {
  std::map<std::string, std::string> values;
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    if (equals == 0 || equals == std::string::npos)
      return operations::invalid_argument(fmt::format("Expected KEY=VALUE, not '{}'.", word));
    if (!values.emplace(word.substr(0, equals), word.substr(equals + 1)).second)
      return operations::invalid_argument(fmt::format("The key {} is given twice.", word.substr(0, equals)));
  }
  return values;
}

}  // namespace muir::server
