#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/classic_member.h"
#include "server/coordinator/group/membership.h"
#include "server/metadata/image/partition_key.h"
#include "wire/base/uuid.h"

// Consumer groups (KIP-848): the coordinator computes the assignment, and each member moves to its part with its own
// heartbeats.  See docs/features/consumer-groups.md.
namespace muir::server::consumer {

using Partitions = std::vector<PartitionKey>;  // Sorted, without duplicates.
using TopicNames = std::vector<std::string>;   // Sorted, without duplicates.

// Partitions, each with the epoch in which the member got it (KIP-1251).
using PartitionEpochs = std::map<PartitionKey, std::int32_t>;

// The fields of the JoinGroup of a member that uses the classic protocol.
struct ClassicMetadata {
  Milliseconds session_timeout{};
  std::vector<MemberProtocol> protocols;  // Not empty.

  bool operator==(const ClassicMetadata&) const = default;
};

// The identity and the subscription of a member.
struct MemberMetadata {
  std::optional<std::string> instance_id, rack_id;
  std::string client_id, client_host;
  TopicNames topics;
  std::string regex;  // Empty if the member has none.
  Milliseconds rebalance_timeout{-1};
  std::optional<std::string> assignor;
  std::optional<ClassicMetadata> classic;

  bool operator==(const MemberMetadata&) const = default;
};

// The values are those of the records.
enum class MemberState : std::int8_t {
  stable = 0,      // The member has all partitions of its epoch.
  unrevoked = 1,   // It has to confirm a revocation before it gets the next epoch.
  unreleased = 2,  // It waits for partitions that other members still own.
  unknown = 127,   // A newer broker has written the state.
};

// The partitions that a member owns now.
struct CurrentAssignment {
  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = -1;
  MemberState state = MemberState::stable;
  PartitionEpochs assigned, revoking;

  bool is_reconciled_to(std::int32_t target_epoch) const {
    return state == MemberState::stable && epoch == target_epoch;
  }
  bool operator==(const CurrentAssignment&) const = default;
};

// A member of a consumer group.  Each field is the value of one record.
struct Member {
  MemberMetadata metadata;
  CurrentAssignment current;
  std::optional<Partitions> target;

  bool operator==(const Member&) const = default;
};

// Returns the partitions as the topics of a message.  `Topic` has the fields `topic_id` and `partitions`.
template <class Topic>
std::vector<Topic> by_topic(const Partitions& partitions) {
  std::vector<Topic> topics;
  for (const PartitionKey& partition : partitions) {
    if (topics.empty() || topics.back().topic_id != partition.topic_id) {
      topics.emplace_back().topic_id = partition.topic_id;
    }
    topics.back().partitions.push_back(partition.partition.value);
  }
  return topics;
}

Partitions partitions_of(const PartitionEpochs& epochs);
Partitions to_sorted(std::vector<PartitionKey> partitions);
TopicNames to_sorted(std::vector<std::string_view> names);

}  // namespace muir::server::consumer
