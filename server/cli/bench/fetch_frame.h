#pragma once

#include <cstdint>

#include "server/cli/bench/target_topic.h"
#include "server/cli/bench/workload.h"
#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"

namespace muir::server {

// A Fetch request for one partition without a session.  Encoded once; stamp() changes only the fields that differ.
// Owner: a FetchLane.
class FetchFrame {
 public:
  static ClientResult<FetchFrame> make(const Workload& workload, const TargetTopic& topic, std::int16_t version);

  // Returns the frame with its size prefix, ready to be sent.
  ByteView stamp(std::int32_t correlation_id, PartitionId partition, Offset offset);

 private:
  FetchFrame() = default;

  OwnedBytes bytes_;
  std::size_t partition_at_ = 0;
  std::size_t offset_at_ = 0;
};

}  // namespace muir::server
