#pragma once

#include <cstdint>

namespace muir::server {

// If a DescribeCluster request has this tagged field, the response has it too: the time of the broker in milliseconds
// since 1970, as a decimal number.  `muir doctor` and other brokers compare the clocks with it.
inline constexpr std::uint32_t kBrokerClockTag = 10'000;

}  // namespace muir::server
