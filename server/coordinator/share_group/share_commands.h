#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/membership.h"
#include "server/coordinator/share_group/share_group.h"
#include "server/coordinator/share_state/share_state_command.h"
#include "server/errors/api_error.h"

// The commands of share groups and their results.  Names are stored names.
namespace muir::server {

// A valid ShareGroupHeartbeat request, whose strings it views.
struct ShareHeartbeatCommand {
  std::string_view group_id;
  std::string_view member_id;
  std::int32_t member_epoch = kJoinEpoch;
  std::optional<std::string_view> rack_id;         // Nullopt: unchanged.
  std::optional<std::vector<std::string>> topics;  // Sorted, without duplicates.  Nullopt: unchanged.
  std::string_view client_id;
  std::string client_host;
};

struct ShareHeartbeatResult {
  ApiError error;
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<SharedPartitions> assignment;  // Nullopt: unchanged.
  std::vector<ShareStateCommand> initializations;
};

// A command that has begun to change the state of share partitions.  The share coordinators do the rest.
struct ShareStateChange {
  ApiError error;
  std::vector<ShareStateCommand> commands;
  bool group_has_state = true;  // False if the group has never initialized a partition.
};

struct ShareGroupDescription {
  ApiError error;
  ShareGroup group;  // Only its epochs and members.
};

using ShareStartOffsets = std::map<Uuid, std::map<std::int32_t, std::int64_t>>;  // By topic id and partition.

}  // namespace muir::server
