#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"
#include "server/cli/commands/report.h"
#include "server/cli/target/cluster_options.h"
#include "server/client/connection/cluster_connection.h"

namespace muir::server {

// A command that runs an operation on a cluster and prints its result, such as `muir topic list`.
struct Verb {
  using Show = void (*)(const boost::json::value& result, Report& report);
  enum class Effect : std::uint8_t { harmless, destructive };

  std::string name;
  std::string description;
  std::string example;
  std::function<operations::JsonResult(operations::ClusterConnection&)> run;
  Show show = nullptr;                                           // For --output table.
  Effect effect = Effect::harmless;                              // A destructive verb first names its cluster.
  int (*exit_code)(const boost::json::value& result) = nullptr;  // For a result that can be a failure.
};

// The verbs of the program, and the options that all of them have.  Outlives the parsing of the command line.
class Verbs {
 public:
  enum ExitCode : std::uint8_t {
    kDone = 0,
    kRefused = 1,
    kInvalidArgument = 2,
    kUnreachable = 3,
    kUnhealthy = 4,  // The result has "is_healthy": false.
  };

  Verbs() = default;
  Verbs(const Verbs&) = delete;
  Verbs& operator=(const Verbs&) = delete;

  // Adds `verb` to the commands of `parent`.  Returns it, for its own options.
  Command add(const Command& parent, Verb verb);
  // Adds --json, which is short for --output json.
  void add_json_flag(const Command& command);

  static ExitCode print_result(const boost::json::value& result, bool is_json, Verb::Show show);
  static ExitCode print_error(const operations::OperationError& error, bool is_json);

 private:
  operations::JsonResult run(const Verb& verb) const;

  ClusterOptions cluster_;
  bool is_json_ = false;
};

// For a deletion that lacks --yes, and has only shown its effect.
inline int exit_code_of_preview(const boost::json::value& result) {
  return result.at("is_dry_run") == true ? Verbs::kInvalidArgument : Verbs::kDone;
}

// Parses arguments of the form KEY=VALUE.  Fails if a key is repeated.
operations::OperationResult<std::map<std::string, std::string>> parse_assignments(
    const std::vector<std::string>& words);

}  // namespace muir::server
