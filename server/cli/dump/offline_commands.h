#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"
#include "server/cli/dump/log_dump.h"

namespace muir::server {

// `muir log dump`: prints files of a log directory as kafka-dump-log does.
class LogDumpCommand {
 public:
  explicit LogDumpCommand(const Command& program);
  LogDumpCommand(const LogDumpCommand&) = delete;

 private:
  int run() const;

  DumpOptions chosen_options() const;

  Command command_;
  std::string files_;
  DumpOptions options_;
  bool decodes_offsets_ = false;
  bool decodes_transactions_ = false;
  bool decodes_metadata_ = false;
  bool decodes_remote_ = false;
  bool decodes_share_state_ = false;
};

// `muir storage info`, `version-mapping` and `feature-dependencies`, with the output of kafka-storage.
class StorageCommand {
 public:
  explicit StorageCommand(const Command& program);
  StorageCommand(const StorageCommand&) = delete;

 private:
  Command command_;
  Command info_;
  std::string config_file_;
  std::optional<std::string> release_version_;
  std::vector<std::string> features_;
};

}  // namespace muir::server
