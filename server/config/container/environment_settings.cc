#include "server/config/container/environment_settings.h"

#include <algorithm>

#include "server/config/broker_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"

namespace muir::server {
namespace {

constexpr std::string_view kForJvm[] = {
    "KAFKA_VERSION",
    "KAFKA_HEAP_OPTS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_OPTS",
    "KAFKA_JMX_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS",
    "KAFKA_JMX_HOSTNAME",
    "KAFKA_LOG4J_ROOT_LOGLEVEL",
    "KAFKA_LOG4J_LOGGERS",
    "KAFKA_TOOLS_LOG4J_LOGLEVEL",
};

void replace_all(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
}

}  // namespace

bool is_for_jvm(std::string_view variable) { return std::ranges::find(kForJvm, variable) != std::end(kForJvm); }

std::string setting_name(std::string_view variable) {
  std::string name = to_lower(variable);
  replace_all(name, "_", ".");
  replace_all(name, "...", "-");
  replace_all(name, "..", "_");
  return name;
}

bool is_known_setting(std::string_view name) {
  if (find_broker_key(name) != nullptr) return true;
  const std::string_view of_listener = strip_listener_prefix(name);
  if (of_listener.empty()) return false;
  const auto dot = of_listener.find('.');  // A mechanism may stand before the key: `plain.sasl.jaas.config`.
  return find_broker_key(of_listener) != nullptr ||
         (dot != std::string_view::npos && find_broker_key(of_listener.substr(dot + 1)) != nullptr);
}

ConfigMap single_node_defaults() {
  ConfigMap settings = BrokerConfig::embedded_default();
  settings.erase("log.dirs");
  settings["listeners"] = "PLAINTEXT://:9092,CONTROLLER://:9093";
  settings["advertised.listeners"] = "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093";
  settings["controller.quorum.bootstrap.servers"] = "localhost:9093";
  return settings;
}

}  // namespace muir::server
