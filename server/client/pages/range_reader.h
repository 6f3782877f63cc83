#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_layout.h"
#include "server/client/records/fetched_records.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

using ByPartition = std::map<std::int32_t, std::int64_t>;  // An offset for each partition.

struct OffsetSpan {
  std::int64_t begin = 0;
  std::int64_t end = 0;

  bool is_empty() const { return begin >= end; }
};
using OffsetSpans = std::map<std::int32_t, OffsetSpan>;  // By partition.

// Reads the committed records in given ranges of one topic, with little memory, as the console must inside a broker.
// Unlike TopicReader it never waits for new records or for an election: a partition that fails is left out from then
// on, and listed in problems().  Blocking; one thread.
class RangeReader {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  // With `fetched`, the visitor gets only those further records of the partition that are already fetched.
  enum class Next { record, fetched, partition, stop };
  // The record counts as read, whatever the result is.
  using Visitor = std::function<Next(std::int32_t partition, const wire::RecordView& record)>;

  static constexpr std::size_t kBatchBytesMax = 32 << 20;  // After decompression.
  static constexpr std::int64_t kLargestTimestamp = -3;    // KIP-734.
  static constexpr std::chrono::seconds kLeaderResponseMax{10};

  // `cluster` outlives the reader.
  RangeReader(operations::ClusterConnection& cluster, std::string topic,
              std::chrono::milliseconds response_timeout = kLeaderResponseMax)
      : cluster_(cluster), topic_(std::move(topic)), response_timeout_(response_timeout) {}

  // Finds the leaders.  Call it first.  Fails if the topic does not exist.
  operations::OperationResult<> look_up();
  std::int32_t partition_count() const { return static_cast<std::int32_t>(leaders_.size()); }

  // Returns the first offset at or after `timestamp` in each healthy partition, or -1 if there is none.  For
  // kLargestTimestamp it returns the largest time instead.
  ByPartition list_offsets(const std::vector<std::int32_t>& partitions, std::int64_t timestamp,
                           bool reads_uncommitted = false);

  // Returns the partitions of `spans` in which an open transaction hides records.
  std::vector<std::int32_t> find_open_transactions(const OffsetSpans& spans);

  // Visits records, and moves the begin of each span past what is read.  It fetches at least once.  Returns false if
  // the deadline or the visitor has stopped it.
  bool read(OffsetSpans& spans, Deadline deadline, const Visitor& visit);

  const std::map<std::int32_t, ClientError>& problems() const { return problems_; }

 private:
  struct Reading;

  ClientResult<ResponseFrame> exchange(const std::string& leader, MessagePair messages);
  void fetch(const std::vector<std::int32_t>& partitions, Reading& reading);
  void take(const wire::FetchResponse::PartitionData& data, Reading& reading);
  void note_error(std::int32_t partition, wire::ErrorCode code);
  void follow_leaders();
  bool is_healthy(std::int32_t partition);

  operations::ClusterConnection& cluster_;
  std::string topic_;
  std::chrono::milliseconds response_timeout_;
  Uuid topic_id_;
  std::map<std::int32_t, std::string> leaders_;     // The address is empty without a leader.
  std::map<std::string, ClientError> unreachable_;  // By address.
  std::map<std::int32_t, ClientError> problems_;
  std::optional<RetryTimer> moves_;  // Begins when a broker first says that it is not the leader.
  bool has_old_leaders_ = false;
  FetchedRecords records_{kBatchBytesMax};
};

}  // namespace muir::server
