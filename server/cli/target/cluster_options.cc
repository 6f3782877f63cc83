#include "server/cli/target/cluster_options.h"

namespace muir::server {

Option ClusterOptions::add_to(const Command& command, const std::string& fallback, const std::string& bootstrap_names) {
  Option brokers = command.add(bootstrap_names, bootstrap_servers,
                               "Brokers to connect to first: HOST:PORT,...; default: those of the client settings or "
                               "the profile, else " +
                                   fallback);
  command.add("--command-config", command_config, "File with Kafka's client settings: brokers, TLS and SASL");
  command.add("-F,--kcat-config", kcat_config, "File with kcat's client settings").not_empty();
  command.add("-X,--property", properties, "KEY=VALUE, a client setting; may be repeated").take_one_value();
  command.add("--profile", profile, "Client settings that `muir profile` has saved; default: MUIR_PROFILE").not_empty();
  return brokers.not_empty();
}

void add_output_option(const Command& command, bool& is_json, const std::string& names) {
  command.add_choice(names, is_json, {{"table", false}, {"json", true}}, "{table,json}",
                     "Format of the result; default: table");
}

}  // namespace muir::server
