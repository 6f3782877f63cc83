#pragma once

#include <string_view>

namespace muir::server {

// The only class that Kafka ships for group.streams.topology.description.plugin.class.  Muir does what it does.
inline constexpr std::string_view kInMemoryTopologyDescriptions =
    "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin";

}  // namespace muir::server
