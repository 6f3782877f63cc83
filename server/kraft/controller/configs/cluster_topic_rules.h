#pragma once

#include <string_view>

#include "server/config/topic_policy.h"
#include "server/kraft/controller/state/decide_context.h"

// The rules `muir.topic.*`.  The controller applies them where Kafka calls its policy classes, after its own checks.
namespace muir::server {

// Returns null if there are no rules, and for the topics that the brokers need for themselves.
const TopicPolicy* topic_policy_for(const DecideContext& context, std::string_view topic);

InheritedValues inherited_values(const DecideContext& context);

inline ApiError to_api_error(const MaybeTopicRefusal& refusal) {
  return refusal ? ApiError(refusal->code, refusal->message) : ApiError();
}

}  // namespace muir::server
