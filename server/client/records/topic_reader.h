#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "server/client/records/fetched_records.h"
#include "server/client/records/offset_choice.h"
#include "server/client/records/topic_client.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// Reads records from partitions of one topic, in order within each partition.  A partition with a retriable error is
// recorded as a problem of the TopicClient, and the others are read meanwhile.  Blocking; one thread.
class TopicReader {
 public:
  using Offsets = std::map<std::int32_t, std::int64_t>;  // By partition.
  // Returns whether it wants more records.
  using Consumer = std::function<bool(std::int32_t partition, const wire::RecordView& record)>;

  struct Options {
    // Called if a partition does not have the offset `missing`.  Reading continues at `next`.
    std::function<void(std::int32_t partition, std::int64_t missing, std::int64_t next)> on_reset;
    bool reads_uncommitted = false;
    // A partition is finished at its end, or before its first record with at least this timestamp or offset.
    bool stops_at_end = false;
    std::optional<std::int64_t> end_timestamp;
    std::optional<std::int64_t> end_offset;
    // The consumer does not get the records with an earlier timestamp than the first, or at least the second.
    std::optional<std::int64_t> skips_before, skips_from;
  };

  TopicReader(TopicClient& topic, Options options) : topic_(topic), options_(std::move(options)) {}

  // Replaces the partitions to read.  Each is read from its offset in `known`, or else from `start`, which must not be
  // `stored`.
  void assign(const std::vector<std::int32_t>& partitions, OffsetChoice start, const Offsets& known = {});

  // Fetches once from each leader, and waits up to `wait` in all if there are no records.  Returns whether the consumer
  // wants more records.
  ClientResult<bool> poll(const Consumer& consume, std::chrono::milliseconds wait);

  // Returns the offset of the next record of each partition whose start is known.
  Offsets positions() const;

  // Returns how many offsets follow the positions, according to the last responses.
  std::int64_t offsets_left() const;
  // Returns the partitions that were finished before an open transaction.
  std::vector<std::int32_t> held_partitions() const;

  wire::TimestampType timestamp_type() const { return records_.timestamp_type(); }  // For the consumer's record.
  bool is_finished() const;
  bool has_healthy_partition() const;  // Counts only the unfinished ones.

 private:
  enum class Step : std::uint8_t { find_start, fetch, return_to_log, find_end, finished };

  struct Partition {
    Step step = Step::find_start;
    std::int64_t position = 0;
    std::optional<std::int64_t> end;
    std::int64_t readable_end = 0, high_watermark = 0;  // In the last response.
  };

  std::vector<std::int32_t> partitions_at(Step step) const;
  ClientResult<> find_starts();
  ClientResult<> find_deleted_starts(Offsets& found);
  ClientResult<> find_ends();
  ClientResult<> return_to_log();
  // `timestamp` is -1 for the end and -2 for the beginning.  Returns -1 for a partition without a record that new.
  // For -3 it returns the largest time instead of an offset.  Leaves out the partitions that have a problem.
  ClientResult<Offsets> list_offsets(const std::vector<std::int32_t>& partitions, std::int64_t timestamp);
  ClientResult<> note_error(std::int32_t partition, wire::ErrorCode error);
  wire::FetchRequest request_for(const std::vector<std::int32_t>& partitions) const;
  ClientResult<bool> fetch(const std::string& leader, const std::vector<std::int32_t>& partitions,
                           const Consumer& consume, std::chrono::milliseconds wait);
  ClientResult<bool> take(const wire::FetchResponse::PartitionData& data, Partition& partition,
                          const Consumer& consume);

  TopicClient& topic_;
  Options options_;
  FetchedRecords records_;
  OffsetChoice start_;
  std::map<std::int32_t, Partition> partitions_;
};

}  // namespace muir::server
