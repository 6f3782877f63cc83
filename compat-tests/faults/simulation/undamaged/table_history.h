#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/undamaged/cleanup_history.h"

namespace muir::simulation {

// The producer of a topic with one partition, and what it has written.  Compaction leaves gaps of chosen sizes between
// its keys.  Owner: one thread.
class TableHistory {
 public:
  TableHistory(const std::string& topic, const CleanupHistory& cleanup, Random random);

  // Sends the next batch once, and returns whether it was acknowledged.
  bool produce(ClusterClient& client);

  // Returns the first record that is missing or wrong in a replica.  `undeleted` has the removed records that have
  // returned.
  std::optional<std::string> find_fault(const LogRange& replica, const std::map<std::int64_t, Record>& undeleted) const;

  std::int64_t acknowledged_end() const { return batches_.empty() ? 0 : batches_.back().end(); }

  std::int64_t deleted_end = 0;  // The highest offset of a DeleteRecords, also of one without a response.

 private:
  struct Batch {
    std::int64_t end() const { return offset + std::ssize(records); }

    std::vector<Record> records;
    std::int64_t timestamp = 0;
    Time sent{};
    Time acknowledged{};
    std::int64_t offset = -1;
  };

  std::vector<Record> draw_records();
  Record draw_key();
  int draw_gap();
  std::int64_t draw_timestamp();
  bool may_be_compacted(const Record& record, std::int64_t offset) const;

  const PartitionName partition_;
  const CleanupHistory& cleanup_;
  Random random_;
  std::vector<Batch> batches_;                        // The acknowledged batches, in the order of their offsets.
  std::map<std::string, std::int64_t> last_offsets_;  // By key.
  std::set<std::string> uncertain_keys_;              // A batch without an acknowledgement had them.
  std::vector<int> ages_in_days_;                     // The last is that of the next batch.
  const bool has_odd_timestamps_;
  const int usual_gap_;
  int gap_left_ = 0;
  int gap_records_left_;
  int keys_ = 0;
  int values_ = 0;
};

}  // namespace muir::simulation
