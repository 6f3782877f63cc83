#pragma once

#include "wire/record/batch.h"
#include "wire/schema/produce_request.h"

namespace muir::server {

// Returns whether the request has a transactional batch.  Only the first batch of each partition is read, because a
// broker refuses records that are not exactly one batch.
inline bool has_transactional_records(const wire::ProduceRequest& request) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      const auto first = wire::BatchView::parse(partition.records.bytes);
      if (first && first->is_transactional()) return true;
    }
  }
  return false;
}

// The same for versions 0 to 2, in which a broker accepts several batches of any format for a partition.
inline bool has_transactional_records_in_any_batch(const wire::ProduceRequest& request) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      for (ByteView rest = partition.records.bytes;;) {
        const auto frame = wire::BatchFrame::read(rest, rest.size());
        if (!frame) break;
        if (const auto batch = wire::BatchView::parse(rest); batch && batch->is_transactional()) return true;
        rest = rest.subspan(frame->size_bytes);
      }
    }
  }
  return false;
}

}  // namespace muir::server
