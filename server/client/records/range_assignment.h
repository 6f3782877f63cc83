#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"

namespace muir::server {

// The formats of the consumer protocol in a classic group, and its `range` assignor.

// Returns the subscription that a member sends when it joins.
ClientResult<OwnedBytes> encode_subscription(const std::vector<std::string>& topics);

// Returns the topics in a member's subscription.  Fails if it is malformed.
ClientResult<std::vector<std::string>> decode_subscription(ByteView subscription);

using TopicPartitions = std::map<std::string, std::vector<std::int32_t>>;

// Assigns contiguous ranges of each topic's partitions to its subscribers, in the order of member ids.  The first
// ranges are longer by one if the division leaves a remainder.  Ignores topics that are not in `partition_counts`.
std::map<std::string, TopicPartitions> assign_ranges(
    const std::map<std::string, std::vector<std::string>>& topics_of_member,
    const std::map<std::string, std::int32_t>& partition_counts);

ClientResult<OwnedBytes> encode_assignment(const TopicPartitions& partitions);

// Returns the partitions in an assignment.  Empty bytes are an empty assignment.
ClientResult<TopicPartitions> decode_assignment(ByteView assignment);

}  // namespace muir::server
