#pragma once

#include <optional>
#include <vector>

#include "server/cli/bench/fetch_frame.h"
#include "server/cli/bench/lane.h"

namespace muir::server {

// Fetches its partitions in turn, one per request, and verifies every batch: valid CRCs, and offsets without a gap.
class FetchLane final : public Lane {
 public:
  // The offsets that it reads from a partition.
  enum class Path {
    round,  // From the start to the end that it had when the test began, repeatedly.
    tail,   // From that end on, following new records; latencies count from the records' timestamps.
  };

  // `partitions` are indexes into topic.partitions, at least one.  With Path::round, none of these partitions is empty.
  FetchLane(Path path, std::int16_t version, FetchFrame frame, const TargetTopic& topic,
            std::vector<std::size_t> partitions);

  wire::ApiKey api_key() const override { return wire::ApiKey::FETCH; }
  std::int16_t version() const override { return version_; }
  ByteView next_request(std::int32_t correlation_id) override;
  ClientResult<LaneProgress> take_response(ByteView body) override;
  // With Path::tail the lane continues until every partition has returned an empty response.
  void begin_drain() override;

  struct PartitionState {
    std::size_t index;  // The index in TargetTopic::partitions.
    PartitionId id;
    Offset start;
    Offset end;
    Offset next;
    bool is_drained = false;
  };
  const std::vector<PartitionState>& partitions() const { return partitions_; }

 private:
  std::optional<std::size_t> turn();

  const Path path_;
  const std::int16_t version_;
  FetchFrame frame_;
  std::vector<PartitionState> partitions_;
  std::size_t next_ = 0;
  std::size_t asked_ = 0;  // Into partitions_; only one request is in flight.
  bool is_draining_ = false;
};

}  // namespace muir::server
