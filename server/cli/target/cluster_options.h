#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// The options with which every command selects its cluster.  ClusterTarget resolves them.
struct ClusterOptions {
  std::optional<std::string> bootstrap_servers;
  std::string command_config;
  std::string kcat_config;
  std::vector<std::string> properties;  // KEY=VALUE
  std::string profile;
  std::optional<std::int32_t> timeout_ms;

  // Adds all options but --timeout-ms.  Returns that for the brokers, whose names are `bootstrap_names`.
  // The help names `fallback` as their last default.
  Option add_to(const Command& command, const std::string& fallback = "localhost:9092",
                const std::string& bootstrap_names = "-b,--bootstrap-server");
};

// Adds the option that selects a table or JSON.
void add_output_option(const Command& command, bool& is_json, const std::string& names = "-o,--output");

}  // namespace muir::server
