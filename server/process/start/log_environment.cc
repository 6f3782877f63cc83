#include "server/process/start/log_environment.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/config/files/config_text.h"
#include "server/runtime/log.h"
#include "server/runtime/logger_tree.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr std::string_view kAuditLogger = "server.audit";

// The loggers of Kafka, and those that log the same subjects here.
constexpr std::pair<std::string_view, std::string_view> kLoggersOfKafka[] = {
    {"kafka", "server"},
    {"kafka.authorizer.logger", kAuditLogger},
    {"kafka.controller", "server.controller"},
    {"kafka.controller", "server.active_controller"},
    {"kafka.coordinator", "server.coordinator"},
    {"kafka.log", "server.replica"},
    {"kafka.network", "server.net"},
    {"org.apache.kafka.controller", "server.controller"},
    {"org.apache.kafka.controller", "server.active_controller"},
    {"org.apache.kafka.coordinator", "server.coordinator"},
    {"org.apache.kafka.raft", "server.quorum"},
    {"org.apache.kafka.storage", "server.replica"},
};

std::string log_variable(const char* name) { return std::string(trim(environment_variable(name))); }

std::optional<LogLevel> level_of_log4j(std::string_view variable, std::string_view text) {
  const std::string word = to_upper(trim(text));
  if (word == "OFF" || word == "ALL") return word == "OFF" ? LogLevel::kFatal : LogLevel::kTrace;
  const auto level = log_level_of(word);
  if (!level) log_warn("Ignored an unknown log level", field("variable", variable), field("level", text));
  return level;
}

// Kafka has many more loggers.  They have no counterpart, so their levels have no effect.
void set_level_of(std::string_view logger, LogLevel level) {
  if (is_logger(logger)) set_logger_level(logger, level);
  for (const auto& [of_kafka, own] : kLoggersOfKafka)
    if (of_kafka == logger) set_logger_level(own, level);
}

}  // namespace

void apply_log_environment() {
  if (const std::string directory(log_variable("LOG_DIR")); !directory.empty()) {
    if (const std::string why = LoggerTree::instance().add_file(directory + "/server.log"); !why.empty())
      log_warn("Failed to open the log file in LOG_DIR", field("dir", directory), field("error", why));
  }
  constexpr const char *kRoot = "KAFKA_LOG4J_ROOT_LOGLEVEL", *kLoggers = "KAFKA_LOG4J_LOGGERS";
  std::vector<std::pair<std::string, LogLevel>> levels;
  if (const std::string text = log_variable(kRoot); !text.empty())
    if (const auto level = level_of_log4j(kRoot, text)) levels.emplace_back(kRootLogger, *level);
  for (const std::string& item : split_list(log_variable(kLoggers))) {
    const std::size_t equals = item.find('=');
    if (item.empty()) continue;
    if (const auto level = level_of_log4j(kLoggers, item.substr(equals + 1)))
      levels.emplace_back(trim(std::string_view(item).substr(0, equals)), *level);
  }
  // As in Kafka's own configuration, the audit log is quiet only if its logger is named.
  if (std::ranges::any_of(levels, [](const auto& entry) { return entry.second > LogLevel::kInfo; }))
    set_logger_level(kAuditLogger, LogLevel::kInfo);
  for (const auto& [logger, level] : levels) set_level_of(logger, level);
}

}  // namespace muir::server
