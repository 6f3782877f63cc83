#pragma once

#include <cstdint>

#include "server/cli/bench/target_topic.h"
#include "server/cli/bench/workload.h"
#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"

namespace muir::server {

// A Produce request of one batch.  Encoded once; stamp() changes only the few bytes that differ, so that the driver
// spends its time in system calls and checksums.  The caller sends a request before it creates the next one.  Owner: a
// ProduceLane.
class ProduceFrame {
 public:
  // The fields that differ between requests.
  struct Stamp {
    std::int32_t correlation_id = 0;
    PartitionId partition;
    std::int64_t timestamp_ms = 0;
    std::int32_t base_sequence = -1;
  };

  // `seed` determines the payload.
  static ClientResult<ProduceFrame> make(const Workload& workload, const TargetTopic& topic, std::int16_t version,
                                         ProducerIdentity producer, std::uint64_t seed);

  // Returns the frame with its size prefix, ready to be sent.
  ByteView stamp(const Stamp& stamp);

  std::size_t batch_bytes() const { return batch_bytes_; }

 private:
  ProduceFrame() = default;

  OwnedBytes bytes_;
  std::size_t partition_at_ = 0;
  std::size_t batch_at_ = 0;
  std::size_t batch_bytes_ = 0;
};

// Returns the batch of one request, with the record sizes, keys and codec of the workload.
ClientResult<OwnedBytes> make_batch(const Workload& workload, ProducerIdentity producer, std::uint64_t seed);

}  // namespace muir::server
