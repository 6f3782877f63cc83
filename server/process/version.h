#pragma once

#include <string_view>

namespace muir::server {

inline constexpr std::string_view kVersion = "0.1.0";

// The release of Apache Kafka that this tree follows.  docs/internals/contributing.md says how to move to the next one.
inline constexpr std::string_view kKafkaVersion = "4.4.0";

}  // namespace muir::server
