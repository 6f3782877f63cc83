#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "server/coordinator/share_state/share_state_command.h"
#include "server/transport/node_client.h"

// The requests that brokers send each other for share groups, as calls of BrokerCalls.  A call without a response fails
// with NETWORK_EXCEPTION.
namespace muir::server {

// An operation of a share coordinator.  A request has one operation and one group, so calls may need several.
struct ShareStateCall {
  ShareStateCommand& command;

  std::tuple<std::string_view, Uuid, std::int32_t> key() const {
    return {command.key.group_id, command.key.topic_id, command.key.partition};
  }
  void fail() { command.result = {wire::ErrorCode::NETWORK_EXCEPTION, {}, {}}; }
  static Task<bool> exchange(NodeClient& client, const std::vector<ShareStateCall*>& calls,
                             std::chrono::milliseconds timeout);
};

// ListOffsets: asks a leader for the high watermark of a partition.
struct EndOffsetCall {
  std::string_view topic;
  std::int32_t partition = 0;
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::int64_t offset = -1;

  std::pair<std::string_view, std::int32_t> key() const { return {topic, partition}; }
  void fail() { error = wire::ErrorCode::NETWORK_EXCEPTION; }
  static Task<bool> exchange(NodeClient& client, const std::vector<EndOffsetCall*>& calls,
                             std::chrono::milliseconds timeout);
};

}  // namespace muir::server
