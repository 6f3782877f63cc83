#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "server/coordinator/consumer_group/reconciliation.h"
#include "server/coordinator/consumer_group/target_assignment.h"
#include "server/coordinator/group/classic_group.h"

// Conversions between classic groups and consumer groups, and between their subscriptions and assignments.
namespace muir::server::consumer {

// The protocol type of consumers in JoinGroup.
inline constexpr std::string_view kProtocolType = "consumer";

// The subscription that a consumer embeds in its JoinGroup.
struct ClassicSubscription {
  TopicNames topics;
  std::optional<std::string> rack_id;
  ReportedPartitions owned;  // Never nullopt.  Topics that do not exist are left out.
};

// Returns nullopt if the bytes are malformed.
std::optional<ClassicSubscription> parse_subscription(ByteView bytes, const MetadataImage& image);

// Returns the assignment for a SyncGroup, in the version of the member's `subscription`.
SharedBytes encode_assignment(const Partitions& partitions, ByteView subscription, const MetadataImage& image);

// Adds the members of a classic group to the new group `upgraded`.  Each keeps its partitions, and the generation
// becomes its epoch.  If the group cannot be upgraded, returns the reason as the end of Kafka's error message.
std::optional<std::string_view> upgrade(const Context& context, const ClassicGroup& classic, ConsumerGroup& upgraded);

// Returns a stable classic group of `members`, which all use the classic protocol.  Each has its target as its
// assignment, and the group epoch becomes the generation.
ClassicGroup downgrade(const Context& context, const ConsumerGroup& group, const std::vector<MemberView>& members,
                       bool needs_rebalance);

}  // namespace muir::server::consumer
