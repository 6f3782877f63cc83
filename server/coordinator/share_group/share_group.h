#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/share_group/simple_assignor.h"

// The durable state of a share group (KIP-932), as the records of __consumer_offsets describe it.
namespace muir::server {

// The identity and the subscription of a member.
struct ShareMemberMetadata {
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics;  // Sorted, without duplicates.

  bool operator==(const ShareMemberMetadata&) const = default;
};

// The epoch and the partitions that a member has received.
struct ShareMemberAssignment {
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = -1;
  SharedPartitions partitions;

  bool operator==(const ShareMemberAssignment&) const = default;
};

struct ShareMember {
  ShareMemberMetadata metadata;
  ShareMemberAssignment assignment;

  bool operator==(const ShareMember&) const = default;
};

// The partitions of one topic for which the share coordinators may have a state.  Only initialized ones are assigned.
struct StateTopic {
  std::string name;
  std::set<std::int32_t> initializing;
  std::set<std::int32_t> initialized;
  bool is_deleting = false;

  bool operator==(const StateTopic&) const = default;
};
using StateTopics = std::map<Uuid, StateTopic>;

struct ShareGroup {
  std::int32_t epoch = 1;
  std::int64_t metadata_hash = 0;
  std::int32_t assignment_epoch = 1;
  std::int64_t assignment_timestamp = 0;
  std::map<std::string, ShareMember, std::less<>> members;
  std::map<std::string, SharedPartitions, std::less<>> targets;  // By member id.
  std::map<std::string, std::size_t, std::less<>> subscribers;   // How many members subscribe to each topic.
  StateTopics state_topics;
  bool has_state_record = false;

  std::string_view state() const { return members.empty() ? "Empty" : "Stable"; }

  const ShareMember* find_member(std::string_view id) const {
    const auto found = members.find(id);
    return found != members.end() ? &found->second : nullptr;
  }

  const SharedPartitions* find_target(std::string_view member_id) const {
    const auto found = targets.find(member_id);
    return found != targets.end() ? &found->second : nullptr;
  }

  bool operator==(const ShareGroup&) const = default;
};

}  // namespace muir::server
