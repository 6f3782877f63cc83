#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "server/coordinator/streams_group/reply.h"
#include "wire/base/bytes.h"
#include "wire/schema/streams_group_heartbeat_request.h"
#include "wire/schema/streams_group_topology_value.h"

namespace muir::server::streams {

using Subtopology = wire::StreamsGroupTopologyValue::Subtopology;
using InternalTopic = wire::StreamsGroupTopologyValue::TopicInfo;
using RequestedTopology = wire::StreamsGroupHeartbeatRequest::Topology;

inline constexpr std::size_t kSubtopologiesMax = 1'000;
inline constexpr std::size_t kTopologyTopicsMax = 10'000;  // Each mention of a topic counts.
inline constexpr std::size_t kTopologyConfigsMax = 100'000;

// Returns the refusal of a topology that exceeds a limit.  Called before anything else reads it.
MaybeRefusal check_size(const RequestedTopology& topology);

// The topics that the subtopologies of an application read and write.  Immutable, so any shard may read it.
class Topology {
 public:
  // Returns null if `record_value` cannot be decoded.
  static std::shared_ptr<const Topology> from_record(ByteView record_value);
  // Returns null if the topology cannot be stored.
  static std::shared_ptr<const Topology> from_request(const RequestedTopology& requested);

  Topology() = default;
  Topology(const Topology&) = delete;
  Topology& operator=(const Topology&) = delete;

  std::int32_t epoch() const { return value_.epoch; }
  const std::vector<Subtopology>& subtopologies() const { return value_.subtopologies; }
  const OwnedBytes& record_value() const { return bytes_; }

  // Returns the source, repartition and changelog topics, sorted.
  const std::vector<std::string_view>& required_topics() const { return required_topics_; }

  // Returns the subtopology that reads a source or repartition topic, or null.
  const Subtopology* reader_of(std::string_view topic) const;

  // The order of the subtopologies does not matter.
  bool is_same_as(const Topology& other) const;

 private:
  void index();

  OwnedBytes bytes_;
  wire::StreamsGroupTopologyValue value_;  // Views `bytes_`.
  std::vector<std::string_view> required_topics_;
  std::map<std::string_view, const Subtopology*> readers_;
};

}  // namespace muir::server::streams
