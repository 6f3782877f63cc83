#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <spdlog/logger.h>

#include "server/runtime/loggers.h"

namespace muir::server {

// Both enumerations have the same six levels, beginning with trace.
inline spdlog::level::level_enum to_spdlog(LogLevel level) { return static_cast<spdlog::level::level_enum>(level); }
static_assert(static_cast<int>(LogLevel::kTrace) == SPDLOG_LEVEL_TRACE);
static_assert(static_cast<int>(LogLevel::kFatal) == SPDLOG_LEVEL_CRITICAL);

// The loggers behind loggers.h and log.h: one spdlog logger per name, all with the same sink.  A mutex protects changes
// of levels; reading a level needs no lock.
class LoggerTree {
 public:
  static LoggerTree& instance();

  // Returns the logger of the source file `file`.
  spdlog::logger& of_file(std::string_view file);

  std::vector<std::pair<std::string_view, LogLevel>> levels();
  spdlog::logger& named(std::string_view name);  // `name` must be a logger: contains(name).
  bool contains(std::string_view name) const;
  void set(std::string_view name, std::optional<LogLevel> level);

  // Also appends all lines to this file and rotates it.  Returns why that fails, or an empty text.  No other thread
  // may log meanwhile.
  std::string add_file(const std::string& path);

 private:
  struct Named {
    std::string_view name;
    std::optional<LogLevel> own;  // Not set: inherited from the parent.
    std::unique_ptr<spdlog::logger> logger;
  };

  LoggerTree();
  Named* find(std::string_view name);
  LogLevel effective(const Named& named);
  void apply_levels();

  std::mutex mutex_;
  std::vector<Named> all_;  // Sorted; the names never change.
};

}  // namespace muir::server
