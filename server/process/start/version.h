#pragma once

#include <string_view>

namespace muir::server {

// The number in CMakeLists.txt, and the commit that this program was built from.  The commit ends with "-dirty" if
// files were changed, and is "unknown" outside a clone.  The build defines both.
extern const std::string_view kVersion;
extern const std::string_view kCommit;

// The release of Apache Kafka that this tree follows.  docs/internals/contributing.md says how to move to the next one.
inline constexpr std::string_view kKafkaVersion = "4.4.0";

}  // namespace muir::server
