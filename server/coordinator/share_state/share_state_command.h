#pragma once

#include <string_view>

#include "server/coordinator/share_state/share_state.h"

namespace muir::server {

inline constexpr std::string_view kShareStateTopic = "__share_group_state";

// The operations of a share coordinator, in the order of their API keys, 83 to 87.
enum class ShareStateOperation { initialize, read, write, remove, read_summary };

// One operation on one share partition, and the place for its result.
struct ShareStateCommand {
  ShareStateOperation operation = ShareStateOperation::read_summary;
  SharePartitionKey key;
  ShareState state;  // The arguments.  An operation ignores the fields that its request does not have.
  ShareStateResult result;
};

// Returns Kafka's message for an error of the APIs of share groups.  It is the error's name for an unexpected one.
std::string_view share_error_message(wire::ErrorCode error);

}  // namespace muir::server
