#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/calls/link_error.h"
#include "server/transport/node_address.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"
#include "wire/codec/error_code.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {

struct SourcePartition {
  NodeId leader = kNoNode;
  std::int32_t leader_epoch = -1;
};

struct SourceTopic {
  wire::ErrorCode error = wire::ErrorCode::NONE;  // With an error it has no partitions.
  Uuid id;                                        // Zero if the source has no topic ids.
  bool is_internal = false;
  std::int32_t replication_factor = 0;
  std::vector<SourcePartition> partitions;  // By index, without gaps.
};

// The brokers and topics of a link's source, as its Metadata responses describe them.
struct SourceLayout {
  static constexpr std::size_t kBrokersMax = 1'000;
  static constexpr std::size_t kTopicsMax = 200'000;
  static constexpr std::size_t kPartitionsMax = 1'000'000;

  // Takes over a response.  `requested` has the topics of the request, or is null for all.  After a failure the layout
  // is unchanged.
  LinkResult<> apply(const wire::MetadataResponse& response, const std::vector<std::string>* requested);

  // These return null for what is unknown.
  const NodeAddress* address_of(NodeId node) const;
  const SourceTopic* topic(std::string_view name) const;
  const SourcePartition* partition(std::string_view topic_name, std::int32_t index) const;

  std::string cluster_id;
  std::map<NodeId, NodeAddress> brokers;
  std::map<std::string, SourceTopic, std::less<>> topics;
};

}  // namespace muir::server
