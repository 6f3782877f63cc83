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

// Reads records of committed transactions from partitions of one topic, in order within each partition.  Blocking; one
// thread.
class TopicReader {
 public:
  // Returns whether it wants more records.
  using Consumer = std::function<bool(std::int32_t partition, const wire::RecordView& record)>;

  struct Options {
    // Called if a partition does not have the offset `missing`.  Reading continues at `next`.
    std::function<void(std::int32_t partition, std::int64_t missing, std::int64_t next)> on_reset;
    std::int32_t response_bytes_max = 50 << 20;
    std::size_t decompressed_bytes_max = FetchedRecords::kDecompressedBytesMax;  // Of one batch.
  };

  TopicReader(TopicClient& topic, Options options)
      : topic_(topic), options_(std::move(options)), records_(options_.decompressed_bytes_max) {}

  // Replaces the partitions to read.  Each is read from its offset.
  void assign(const std::map<std::int32_t, std::int64_t>& offsets);

  // Returns the offset that `choice` selects in each of `partitions`.  `choice` must not be `stored`.
  ClientResult<std::map<std::int32_t, std::int64_t>> find_offsets(const std::vector<std::int32_t>& partitions,
                                                                  OffsetChoice choice);

  // Fetches once from each leader, and waits up to half a second if there are no records.  Returns whether the consumer
  // wants more records.  Looks up unreachable leaders again, for up to kSilenceMax.
  ClientResult<bool> poll(const Consumer& consume);

  // Returns the offset of the next record of each partition.
  std::map<std::int32_t, std::int64_t> positions() const;

  // Returns whether all records are read that each partition had when poll() first came to its end.
  ClientResult<bool> has_read_all();

 private:
  struct Partition {
    std::int64_t position = 0;
    bool is_at_end = false;
  };

  wire::FetchRequest request_for(const std::string& leader) const;
  ClientResult<bool> fetch(const std::string& leader, const Consumer& consume, int wait_ms);
  ClientResult<bool> take(const wire::FetchResponse::PartitionData& data, const Consumer& consume);
  ClientResult<bool> look_up_leaders();
  // `timestamp` is -1 for the end and -2 for the beginning.  Returns -1 for a partition without a record that new.
  ClientResult<std::map<std::int32_t, std::int64_t>> list_offsets(const std::vector<std::int32_t>& partitions,
                                                                  std::int64_t timestamp);
  // Adds the offsets that `leader` returns.  The caller retries the missing ones.
  ClientResult<> ask_for_offsets(const std::string& leader, const std::vector<std::int32_t>& partitions,
                                 std::int64_t timestamp, std::map<std::int32_t, std::int64_t>& offsets);
  ClientResult<> go_back_to_log(std::int32_t index, Partition& partition);

  TopicClient& topic_;
  Options options_;
  FetchedRecords records_;
  std::map<std::int32_t, Partition> partitions_;
  std::optional<std::map<std::int32_t, std::int64_t>> ends_;  // Set by has_read_all() at the end of the partitions.
  std::optional<std::chrono::steady_clock::time_point> silent_since_;  // When all brokers became unreachable.
};

}  // namespace muir::server
