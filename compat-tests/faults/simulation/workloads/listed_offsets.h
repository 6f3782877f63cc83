#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "compat-tests/faults/simulation/workloads/partition_history.h"

namespace muir::simulation {

// Checks ListOffsets for one partition without deletion, compaction or transactions.  Owner: one thread.
class ListedOffsets {
 public:
  explicit ListedOffsets(PartitionHistory& history) : history_(history) {}

  // These send one request, and return false after an error.
  bool list_end(ClusterClient& client);
  bool search_recent_time(ClusterClient& client);

  // Compares all responses, and some new ones, with the final log, which is not empty.
  void verify(ClusterClient& client, const LogRange& log);

  // Optional.  A former leader of a link's copy responds with the epoch of its last record, and not with its own.
  std::function<bool(std::int32_t epoch)> is_from_copy;

 private:
  struct Search {
    std::int64_t timestamp;
    std::int64_t offset;
  };

  void check_searches(const LogRange& log) const;
  void check_ends(const LogRange& log) const;

  PartitionHistory& history_;
  std::map<std::int32_t, std::int64_t> first_end_offsets_;  // The first response in each leader epoch.
  std::map<std::int32_t, std::int64_t> end_offsets_;        // The last one.
  std::vector<Search> searches_;
};

}  // namespace muir::simulation
