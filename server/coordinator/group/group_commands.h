#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/classic_groups.h"
#include "server/coordinator/group/committed_offsets.h"

// The commands and results that groups of every type have in common.
namespace muir::server {

enum class GroupType { classic, consumer, share, streams };

// Returns the type as ListGroups spells it.
std::string_view name_of(GroupType type);

// A decoded OffsetCommit or TxnOffsetCommit request.  Names are stored names.
struct CommitCommand {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::int32_t leader_epoch = -1;
    std::string metadata;
    std::optional<std::int64_t> commit_time_ms{};  // Sent in version 1.
  };
  struct Topic {
    std::string name;
    Uuid id;  // Zero: the client knows names only.
    std::vector<Partition> partitions;
  };

  std::string group_id;
  MemberIdentity member;  // Views the request.
  std::int32_t generation_id = -1;
  bool knows_missing_groups = false;  // The version of the request has the error GROUP_ID_NOT_FOUND.
  bool is_transactional = false;
  std::int16_t version = 0;                  // The version of the request.
  std::optional<std::int64_t> retention_ms;  // Sent until version 4.
  std::vector<Topic> topics;
};

// One error code per partition of a command, in its order.  If `error` is set, it applies to all of them.
struct PartitionCodes {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::vector<std::vector<wire::ErrorCode>> topics;
};

struct TopicPartitions {
  std::string name;
  std::vector<std::int32_t> partitions;
};

// A decoded OffsetFetch request for one group.
struct OffsetFetchCommand {
  struct Topic {
    std::string name;
    Uuid id;  // Zero: the client knows names only.
    std::vector<std::int32_t> partitions;
  };
  std::string group_id;
  std::optional<std::vector<Topic>> topics;  // Nullopt: all offsets that the group has committed.
  bool require_stable = false;
  std::optional<std::string> member_id;  // Sent since version 9 (KIP-848).
  std::int32_t member_epoch = -1;
};

// The result of an OffsetFetch.  `committed` is empty for a partition that the group has not committed.
struct FetchedOffsets {
  struct Partition {
    std::int32_t index = 0;
    wire::ErrorCode error = wire::ErrorCode::NONE;
    std::optional<CommittedOffset> committed;
  };
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
  wire::ErrorCode error = wire::ErrorCode::NONE;  // Applies to the whole group.
};

// The description of one group in DescribeGroups.
struct GroupDescription {
  struct Member {
    std::string member_id;
    std::optional<std::string> group_instance_id;
    std::string client_id, client_host;
    SharedBytes metadata, assignment;
  };

  std::string_view state;
  std::string protocol_type, protocol_data;
  std::vector<Member> members;
};

// The entry of one group in ListGroups.
struct GroupListing {
  std::string group_id, protocol_type;
  std::string_view state;
  GroupType type = GroupType::classic;
};

}  // namespace muir::server
