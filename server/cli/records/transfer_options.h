#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/cli/target/cluster_target.h"
#include "server/client/records/topic_client.h"

namespace muir::server {

// The options that `muir produce` and `muir consume` share.
struct TransferOptions {
  ClusterOptions cluster;
  std::vector<std::string> topics;
  std::optional<std::int32_t> partition;  // -1 means any, as in kcat.
  std::uint64_t count = 0;                // 0: all.
  double connect_seconds = 10;
  bool continues_after_errors = false;
  bool is_quiet = false;
  bool is_verbose = false;
  bool has_mode = false;  // kcat's -C or -P, which the name of the command replaces.

  // Adds all but the topics, the partition and the mode.
  void add_to(const Command& command);

  ClientResult<ClusterTarget> resolve() const;

  // Returns each topic once.  Splits lists at their commas; a pattern, which begins with ^, stays whole.
  std::vector<std::string> topic_names() const;
  std::optional<std::int32_t> fixed_partition() const { return partition == -1 ? std::nullopt : partition; }
  std::uint64_t count_max() const;

  // Returns for how long a partition is retried.  `configured` is the value in the client settings.
  std::chrono::milliseconds retry_timeout(std::optional<std::chrono::milliseconds> configured = {}) const;

  // Returns a listener that prints the reasons of retries.  `source` begins each line.
  TopicClient::ProblemListener retry_printer(const char* source) const;
};

// Prints that --topic is required.  Returns the exit code that other commands have for a missing option.
int reject_missing_topic();

}  // namespace muir::server
