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

}  // namespace muir::server
