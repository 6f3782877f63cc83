#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "server/config/broker_config.h"
#include "server/coordinator/machine/effects.h"
#include "server/coordinator/streams_group/group.h"
#include "server/coordinator/streams_group/reply.h"
#include "wire/schema/streams_group_describe_response.h"
#include "wire/schema/streams_group_topology_description_update_request.h"

namespace muir::server::streams {

inline constexpr std::size_t kDescriptionBytesMax = 1U << 20U;  // Of the request that brings one.

// Returns whether the broker is configured with Kafka's in-memory plug-in.  Without it there are no descriptions.
bool keeps_topology_descriptions(const BrokerConfig& config);

// The graph of the processors of an application, for tools (KIP-1331).
struct TopologyDescription {
  wire::StreamsGroupDescribeResponse::TopologyDescription value;
  KeptTexts keep;
  std::size_t memory_bytes = 0;  // An estimate.
};

// The descriptions of the groups of one coordinator.  They are in memory only.  Owner: StreamsGroups.
class TopologyDescriptions {
 public:
  using Pushed = wire::StreamsGroupTopologyDescriptionUpdateRequest::TopologyDescription;

  // Returns null if no member has sent one.
  std::shared_ptr<const TopologyDescription> find(std::string_view group_id) const;

  std::size_t bytes_of(std::string_view group_id) const;

  // Returns whether to ask a member for the description now.  The waits between two requests double.
  bool should_request(std::string_view group_id, Instant now);

  // The description is kept once the log accepts the records of `effects`.
  MaybeRefusal store(std::string_view group_id, const Pushed& pushed, Effects& effects);
  void erase(const std::string& group_id) { entries_.erase(group_id); }

 private:
  struct Entry {
    std::shared_ptr<const TopologyDescription> description;
    Instant next_request{};
    std::chrono::seconds wait{30};
  };

  ById<Entry> entries_;
};

}  // namespace muir::server::streams
