#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "server/client/records/offset_choice.h"
#include "server/client/records/topic_client.h"
#include "wire/record/record.h"

namespace muir::server {

using ByPartition = std::map<std::int32_t, std::int64_t>;  // An offset or a count for each partition.

// Selects a limited number of the records that a topic has now.
struct PageRequest {
  std::vector<std::int32_t> partitions;  // Each must exist.
  OffsetChoice start;                    // Not `stored`.
  ByPartition cursor;                    // Replaces `start` for the partitions that it has.
  bool prefers_newest = false;           // If there are too many records, skips the oldest ones.
  std::int64_t records_max = 0;
};

// What remains after a page.
struct PageEnd {
  ByPartition cursor;        // For the next request.
  std::int64_t skipped = 0;  // Offsets after the request's cursor that were passed over.
  bool has_more = false;
};

// Returns false if it has no room for the record.  The page then ends before that record.
using PageConsumer = std::function<bool(std::int32_t partition, const wire::RecordView& record)>;

// Divides `total` evenly among partitions.  None gets more than it has `available`, and the others get the rest.
ByPartition even_shares(const ByPartition& available, std::int64_t total);

// Reads committed records, with an even share for each partition.  Does not wait for new records.  Blocks.
ClientResult<PageEnd> read_page(TopicClient& topic, const PageRequest& request, const PageConsumer& consume);

}  // namespace muir::server
