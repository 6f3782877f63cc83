#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "server/broker/links/source/source_cluster.h"

namespace muir::server {

// The settings of one resource of the source.
struct SourceSettings {
  static constexpr std::size_t kResourcesPerRequest = 100;
  static constexpr std::size_t kKeysMax = 1'000;
  static constexpr std::size_t kTextBytesMax = 1'000;  // Longer keys and values are cut.

  wire::ErrorCode error = wire::ErrorCode::UNKNOWN_SERVER_ERROR;
  ConfigMap own;        // Set for this topic or group.
  ConfigMap inherited;  // All others.
};
using DescribedSettings = std::map<std::string, SourceSettings, std::less<>>;

// Sends one DescribeConfigs.  The result has exactly the resources in `names`.
Task<LinkResult<DescribedSettings>> describe_at_source(SourceCluster& source, std::int8_t type,
                                                       std::span<const std::string> names, NodeId node = kNoNode);

}  // namespace muir::server
