#include "server/cli/commands/verbs.h"

#include <cstdio>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/commands/terminal.h"
#include "server/client/connection/dialer.h"

namespace muir::server {
namespace {

namespace json = boost::json;

bool write_output(const std::string& text) {
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
}

void write_message(std::string_view text) { std::fputs(("muir: " + escape_controls(text) + "\n").c_str(), stderr); }

std::string json_line(const json::value& value) { return escape_controls(json::serialize(value)) + "\n"; }

}  // namespace

Command Verbs::add(const Command& parent, Verb verb) {
  const Command command = parent.add_command(verb.name, verb.description);
  command.set_example(verb.example);
  const Command common = command.add_group("Connection and output", 0, 0);
  common.add("-b,--bootstrap-server", bootstrap_server_, "Brokers to connect to first: HOST:PORT,...").show_default();
  common.add("--command-config", command_config_, "File with Kafka's client settings, for TLS and SASL");
  common.add("--timeout-ms", timeout_ms_, "Maximum wait for each response, leader or coordinator").show_default();
  common.add_choice("-o,--output", output_, {{"table", Output::table}, {"json", Output::json}}, "{table,json}",
                    "Format of the result; default: table");
  command.set_action([this, chosen = std::move(verb)] {
    const operations::JsonResult result = run(chosen);
    return result ? print_result(chosen, *result) : print_error(result.error());
  });
  return command;
}

operations::JsonResult Verbs::run(const Verb& verb) const {
  if (timeout_ms_ <= 0) return operations::invalid_argument("--timeout-ms must be at least 1.");
  const auto dialer = Dialer::from_file(command_config_);
  if (!dialer) return operations::invalid_argument(dialer.error().message);
  ProgressLine progress;
  operations::ClusterConnection cluster(
      bootstrap_server_, *dialer,
      {std::chrono::milliseconds(timeout_ms_), [&progress](std::string_view text) { progress.set(text); }});
  return verb.run(cluster);
}

Verbs::ExitCode Verbs::print_result(const Verb& verb, const json::value& result) const {
  Report report(output_has_colors());
  if (output_ == Output::table) verb.show(result, report);
  if (!write_output(output_ == Output::table ? report.text() : json_line(result))) {
    write_message("Failed to write the result: " + last_system_error().message());
    return kRefused;
  }
  if (const json::value* const warnings = result.as_object().if_contains("warnings"))
    for (const json::value& warning : warnings->as_array()) write_message("warning: " + cell_text(warning));
  const json::value* const is_healthy = result.as_object().if_contains("is_healthy");
  return is_healthy != nullptr && !is_healthy->as_bool() ? kUnhealthy : kDone;
}

Verbs::ExitCode Verbs::print_error(const operations::OperationError& error) const {
  using Cause = operations::OperationError::Cause;
  if (output_ == Output::json) {
    json::object result;
    result["error"] = json::object{{"name", error.name()}, {"message", error.message}};
    write_output(json_line(result));
  }
  write_message(error.to_string());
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
