#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/partition_requests.h"

namespace muir::simulation {

// The writes and reads of all clients in one partition.  A contradiction is a violation at once.
// Key and value together identify a record.  Owner: one workload.
class PartitionHistory {
 public:
  struct Write {
    Record record;                // Its offset is known once it is acknowledged or read.
    std::int64_t offset_min = 0;  // All offsets below were committed before it was sent.
    bool is_acknowledged = false;
    bool is_rejected = false;
  };

  explicit PartitionHistory(PartitionName name) : name_(std::move(name)) {}

  const PartitionName& name() const { return name_; }
  // Returns the highest offset that a response has shown to be committed, plus one.
  std::int64_t known_end_offset() const { return known_end_offset_; }
  const std::map<std::string, Write>& writes() const { return writes_; }

  // Returns some records with unique values of random sizes, which count as sent.
  std::vector<Record> new_records(const std::string& key, Random& random);
  void add_sent(const Record& record);
  void add_acknowledged(const std::vector<Record>& records, std::int64_t base_offset);
  // For records that must never be in the log.
  void add_rejected(const std::vector<Record>& records);
  void add_read(const LogRange& range);
  void add_high_watermark(std::int64_t offset);

  // Reads the healed partition with read_uncommitted.  It has to reach the known end.
  LogRange read_final_log(ClusterClient& client);
  // The same for a partition without compaction.  From its start on, it has to have all that was acknowledged or read.
  // Records below `deleted_end` may be missing.
  LogRange verify(ClusterClient& client, std::int64_t deleted_end = 0);
  // Checks that each read with the isolation level of `log` has returned exactly its records.
  void check_reads(const LogRange& log) const;
  // Checks that `log` has the record of `write`, whose offset is known.
  void check_kept(const Write& write, const LogRange& log) const;

  [[noreturn]] void report(std::string_view rule, const Record& record, std::string_view details = "") const;

 private:
  struct Read {
    IsolationLevel isolation;
    std::int64_t start_offset;
    std::int64_t end_offset;
    std::vector<std::int64_t> offsets;
  };

  Write& place(const Record& record, std::string_view rule_if_moved);

  PartitionName name_;
  std::map<std::string, Write> writes_;
  std::map<std::int64_t, std::string> identities_;  // Keys of `writes_`, by offset.
  std::vector<Read> reads_;
  std::int64_t known_end_offset_ = 0;
};

// The histories of all partitions of a topic, by index.
using TopicHistory = std::vector<PartitionHistory>;

TopicHistory new_topic_history(const std::string& topic, std::int32_t partitions);

// Checks the final log of a partition from which nothing may be deleted.
void check_starts_at_zero(const PartitionHistory& history, const LogRange& log);

// Sends records once without a producer id, and adds the result to `history`.  Returns whether they are acknowledged.
bool produce_with_history(ClusterClient& client, PartitionHistory& history, const std::vector<Record>& records);

}  // namespace muir::simulation
