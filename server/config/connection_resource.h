#pragma once

#include <cstdint>
#include <string_view>

// `muir connection` uses a type of resource that Kafka does not have: DescribeConfigs lists the connections of one
// broker or proxy, and IncrementalAlterConfigs closes them (server/metadata/calls/private-calls.md).
namespace muir::server {

inline constexpr std::int8_t kConnectionResourceType = 67;

// The name of a result tells a client whether it has to ask each broker.
inline constexpr std::string_view kConnectionsOfBroker = "broker", kConnectionsOfProxy = "proxy";

// This tagged field of a result has the number of matching connections, as an int32.
inline constexpr std::uint32_t kConnectionCountTag = 10'067;

// With this filter, DescribeConfigs lists the recent clients that Kafka 4 would reject instead.
inline constexpr std::string_view kOldClientsFilter = "old=true";

inline constexpr std::int32_t kListedConnectionsDefault = 1000, kListedConnectionsMax = 10'000;

}  // namespace muir::server
