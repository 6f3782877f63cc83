#include "server/runtime/logger_tree.h"

#include <algorithm>
#include <string>

#include <fcntl.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include "wire/base/check.h"

namespace muir::server {
namespace {

// Lines have Kafka's layout, `[time] LEVEL event`, so that existing searches in logs still work.
constexpr const char* kLinePattern = "[%Y-%m-%d %H:%M:%S,%e] %v";

constexpr std::string_view kNames[] = {
    kRootLogger,
    "server",
    "server.active_controller",
    "server.audit",
    "server.config",
    "server.controller",
    "server.coordinator",
    "server.fetching",
    "server.handlers",
    "server.net",
    "server.process",
    "server.publishing",
    "server.quorum",
    "server.replica",
    "server.runtime",
    "server.tenant",
    "server.throttling",
};
static_assert(std::ranges::is_sorted(kNames));

// The logger of each source file, by the longest beginning of its path.  The settings of operators name the loggers, so
// code keeps its logger when it moves.
constexpr std::pair<std::string_view, std::string_view> kLoggersByPath[] = {
    {"server/", "server"},
    {"server/broker/cluster/", "server.process"},
    {"server/broker/cluster/auto_topic_creation.", "server.handlers"},
    {"server/broker/tenants/", "server.tenant"},
    {"server/client/plugins/disk_guard.", "server.throttling"},
    {"server/config/", "server.config"},
    {"server/coordinator/", "server.coordinator"},
    {"server/coordinator/host/share_", "server"},
    {"server/handlers/", "server.handlers"},
    {"server/handlers/tenant/", "server.tenant"},
    {"server/kraft/channel/", "server.handlers"},
    {"server/kraft/controller/", "server.controller"},
    {"server/kraft/controller/controller_service.", "server.active_controller"},
    {"server/kraft/quorum/", "server.quorum"},
    {"server/metadata/", "server.publishing"},
    {"server/net/", "server.net"},
    {"server/net/listener_tls.", "server"},
    {"server/net/tls_reload.", "server"},
    {"server/process/", "server.process"},
    {"server/process/migration/", "server"},
    {"server/replica/", "server.replica"},
    {"server/replica/encryption/", "server"},
    {"server/replica/fetching/", "server.fetching"},
    {"server/request/", "server.handlers"},
    {"server/runtime/", "server.runtime"},
    {"server/tenancy/audit/", "server.audit"},
    {"server/tenancy/quota/", "server.throttling"},
    {"server/tenancy/tenant/", "server.tenant"},
};
static_assert(std::ranges::is_sorted(kLoggersByPath));

// Returns the parent: "a.b.c" -> "a.b".  The parent of a name without a dot is root.
std::string_view parent(std::string_view name) {
  const auto dot = name.rfind('.');
  return dot == std::string_view::npos ? kRootLogger : name.substr(0, dot);
}

// "/home/x/server/net/server.cc" -> "server.net".  A file outside of server/ has the root logger.
std::string_view logger_name(std::string_view file) {
  const auto top = file.rfind("/server/");
  const std::string_view path = top == std::string_view::npos ? file : file.substr(top + 1);
  std::string_view name = kRootLogger;
  for (const auto& [beginning, logger] : kLoggersByPath)
    if (path.starts_with(beginning)) name = logger;  // A longer beginning comes later.
  return name;
}

}  // namespace

LoggerTree& LoggerTree::instance() {
  static LoggerTree tree;
  return tree;
}

LoggerTree::LoggerTree() {
  const auto sink = std::make_shared<spdlog::sinks::stdout_sink_mt>();
  sink->set_pattern(kLinePattern);
  for (const std::string_view name : kNames) {
    auto logger = std::make_unique<spdlog::logger>(std::string(name), sink);
    logger->flush_on(spdlog::level::info);
    all_.push_back({name, std::nullopt, std::move(logger)});
  }
  find(kRootLogger)->own = LogLevel::kInfo;
  apply_levels();
}

std::string LoggerTree::add_file(const std::string& path) {
  constexpr std::size_t kFileBytesMax = 100 << 20, kOlderFilesMax = 9;
  spdlog::file_event_handlers events;
  events.after_open = [](const auto&, std::FILE* file) { ::fcntl(::fileno(file), F_SETFD, FD_CLOEXEC); };
  try {
    const auto sink =
        std::make_shared<spdlog::sinks::rotating_file_sink_mt>(path, kFileBytesMax, kOlderFilesMax, false, events);
    sink->set_pattern(kLinePattern);
    for (const Named& named : all_) named.logger->sinks().push_back(sink);
    return "";
  } catch (const spdlog::spdlog_ex& error) {
    return error.what();
  }
}

LoggerTree::Named* LoggerTree::find(std::string_view name) {
  const auto at = std::ranges::lower_bound(all_, name, {}, &Named::name);
  return at != all_.end() && at->name == name ? &*at : nullptr;
}

bool LoggerTree::contains(std::string_view name) const { return std::ranges::binary_search(kNames, name); }

spdlog::logger& LoggerTree::named(std::string_view name) {
  Named* const found = find(name);
  CHECK(found != nullptr);
  return *found->logger;
}

spdlog::logger& LoggerTree::of_file(std::string_view file) { return named(logger_name(file)); }

LogLevel LoggerTree::effective(const Named& named) {
  const Named* at = &named;
  while (!at->own) {
    std::string_view above = parent(at->name);
    while (find(above) == nullptr) above = parent(above);
    at = find(above);
  }
  return *at->own;
}

void LoggerTree::apply_levels() {
  for (const Named& named : all_) named.logger->set_level(to_spdlog(effective(named)));
}

std::vector<std::pair<std::string_view, LogLevel>> LoggerTree::levels() {
  const std::lock_guard lock(mutex_);
  std::vector<std::pair<std::string_view, LogLevel>> levels;
  for (const Named& named : all_) levels.emplace_back(named.name, effective(named));
  return levels;
}

void LoggerTree::set(std::string_view name, std::optional<LogLevel> level) {
  const std::lock_guard lock(mutex_);
  Named* const named = find(name);
  CHECK(named != nullptr && (level || name != kRootLogger));
  named->own = level;
  apply_levels();
}

}  // namespace muir::server
