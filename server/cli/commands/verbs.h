#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"
#include "server/cli/commands/report.h"
#include "server/client/connection/cluster_connection.h"

namespace muir::server {

// A command that runs an operation on a cluster and prints its result, such as `muir topic list`.
struct Verb {
  std::string name;
  std::string description;
  std::string example;
  std::function<operations::JsonResult(operations::ClusterConnection&)> run;
  void (*show)(const boost::json::value& result, Report& report) = nullptr;  // For --output table.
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

 private:
  enum class Output : std::uint8_t { table, json };

  operations::JsonResult run(const Verb& verb) const;
  ExitCode print_result(const Verb& verb, const boost::json::value& result) const;
  ExitCode print_error(const operations::OperationError& error) const;

  std::string bootstrap_server_ = "localhost:9092";
  std::string command_config_;
  Output output_ = Output::table;
  std::int32_t timeout_ms_ = 30'000;
};

// Parses arguments of the form KEY=VALUE.  Fails if a key is repeated.
operations::OperationResult<std::map<std::string, std::string>> parse_assignments(
    const std::vector<std::string>& words);

}  // namespace muir::server
