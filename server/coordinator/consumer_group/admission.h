#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "server/coordinator/group/classic_groups.h"
#include "server/errors/api_error.h"
#include "wire/codec/error_code.h"
#include "wire/schema/consumer_group_heartbeat_request.h"

// The checks of a request, in Kafka's order and with its messages.  Each returns nullopt if the request passes.
namespace muir::server::consumer {

class TopicRegex;

using HeartbeatRequest = wire::ConsumerGroupHeartbeatRequest;

// Limits of one heartbeat.  More would not fit into the records of a member.
inline constexpr std::size_t kSubscribedTopicsMax = 100'000;
inline constexpr std::size_t kReportedPartitionsMax = 250'000;

// Checks what does not depend on the group.
std::optional<ApiError> check_request(const HeartbeatRequest& request, std::int16_t version,
                                      const BrokerConfig& config);

// Checks that the group has room, unless the member or its instance belongs to it already.
std::optional<ApiError> check_size(const ConsumerSettings& settings, const ConsumerGroup& group, MemberIdentity member);

// Checks that the member exists.  A static member has to be the present member of its instance.
std::optional<ApiError> check_member(const ConsumerGroup& group, MemberIdentity member);

// Checks a heartbeat that does not leave the group.  `compiled` is its regular expression; null: compiled here.
std::optional<ApiError> check_heartbeat(const ConsumerSettings& settings, const ConsumerGroup& group,
                                        const HeartbeatRequest& request, std::string_view member_id,
                                        const TopicRegex* compiled);

}  // namespace muir::server::consumer
