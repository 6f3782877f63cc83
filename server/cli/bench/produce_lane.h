#pragma once

#include <deque>
#include <vector>

#include "server/cli/bench/lane.h"
#include "server/cli/bench/produce_frame.h"

namespace muir::server {

// Produces to its partitions in turn, one batch per request, with separate sequence numbers in each if idempotent.
// Fails if a response has an error, or a base offset that is not after the previous request's in the same partition.
class ProduceLane final : public Lane {
 public:
  // `partitions` are indexes into topic.partitions, at least one.  `acknowledged` counts records by partition for all
  // lanes together.
  ProduceLane(const Workload& workload, std::int16_t version, ProduceFrame frame, const TargetTopic& topic,
              std::vector<std::size_t> partitions, std::vector<std::int64_t>& acknowledged);

  wire::ApiKey api_key() const override { return wire::ApiKey::PRODUCE; }
  std::int16_t version() const override { return version_; }
  ByteView next_request(std::int32_t correlation_id) override;
  ClientResult<LaneProgress> take_response(ByteView body) override;
  void begin_drain() override { is_draining_ = true; }

 private:
  struct PartitionState {
    std::size_t index;  // The index in TargetTopic::partitions.
    PartitionId id;
    std::int32_t next_sequence = 0;
    Offset next_offset;  // The lowest base offset that the next response may have.
  };

  const Workload& workload_;
  const std::int16_t version_;
  ProduceFrame frame_;
  std::vector<PartitionState> partitions_;
  std::vector<std::int64_t>& acknowledged_;
  std::size_t next_ = 0;
  std::deque<std::size_t> in_flight_;  // Into partitions_, oldest first.
  bool is_draining_ = false;
};

}  // namespace muir::server
