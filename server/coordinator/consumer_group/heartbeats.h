#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/coordinator/consumer_group/admission.h"
#include "server/coordinator/consumer_group/consumer_groups.h"

// ConsumerGroupHeartbeat, with which a member joins, reconciles its assignment, stays alive and leaves.
namespace muir::server::consumer {

// A regular expression that the handler has to match against the topics of `image`, with its client's rights.
struct RegexLookup {
  std::string regex;
  MetadataImagePtr image;
};

struct HeartbeatResult {
  std::optional<ApiError> refusal;
  std::string member_id;
  std::int32_t member_epoch = 0;
  Milliseconds heartbeat_interval{};
  std::optional<Partitions> assignment;  // Nullopt: the member knows it already.
  std::optional<RegexLookup> lookup;     // If set, the caller has to call store_matches(), even after a failed write.
};

// Carries out a request that has passed check_request().  Joining creates the group, or upgrades a classic one.
// `regex` is the request's regular expression, if the caller has compiled it.
HeartbeatResult heartbeat(ConsumerGroups& groups, const HeartbeatRequest& request, GroupClient client, Moment now,
                          Effects& effects, const TopicRegex* regex = nullptr);

// Stores the result of a lookup, and begins a group epoch if the topics have changed.
void store_matches(ConsumerGroups& groups, std::string_view group_id, const RegexLookup& lookup, TopicNames topics,
                   Moment now, Effects& effects);

}  // namespace muir::server::consumer
