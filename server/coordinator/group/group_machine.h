#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/classic_groups.h"
#include "server/coordinator/group/committed_offsets.h"
#include "server/coordinator/group/group_settings.h"
#include "server/coordinator/state_machine/state_machine.h"

namespace muir::server {

// A decoded OffsetCommit or TxnOffsetCommit request.  Names are stored names.
struct CommitCommand {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::int32_t leader_epoch = -1;
    std::string metadata;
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
};

// The group coordinator of one partition of __consumer_offsets: classic groups and the offsets that they commit.
// Owner: a StateMachinePartition.
class GroupMachine final : public StateMachine {
 public:
  // `settings` outlives this object.
  GroupMachine(const GroupSettings& settings, ClassicGroups::NewId new_id)
      : settings_(settings), groups_(settings, std::move(new_id)) {}

  ClassicGroups& groups() { return groups_; }
  const ClassicGroups& groups() const { return groups_; }
  const CommittedOffsets& offsets() const { return offsets_; }

  // --- commands (group_offsets.cc).  Their error codes are valid once the records are committed.
  PartitionCodes commit_offsets(const CommitCommand& command, Moment now, Effects& effects);
  PartitionCodes delete_offsets(std::string_view group_id, const std::vector<TopicPartitions>& topics,
                                Effects& effects);
  wire::ErrorCode delete_group(std::string_view group_id, Effects& effects);
  // Deletes the offsets that any group has committed for a deleted topic.
  void delete_topics_offsets(std::string_view topic, const Uuid& topic_id, Effects& effects);

  // --- queries (group_description.cc)
  FetchedOffsets fetch_offsets(const OffsetFetchCommand& command) const;
  std::optional<GroupDescription> describe(std::string_view group_id) const;
  std::vector<GroupListing> list() const;

  // --- StateMachine
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void replay_end_of_transaction(ProducerId producer, bool is_commit) override;
  void loaded(Moment now, Effects& effects) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override;
  void tick(Moment now, Effects& effects) override;

 private:
  FetchedOffsets::Partition fetch_offset(const OffsetFetchCommand& command, const OffsetFetchCommand::Topic& topic,
                                         std::int32_t partition) const;
  wire::ErrorCode validate_commit(const CommitCommand& command, Moment now);
  wire::ErrorCode validate_commit_of(const ClassicGroup& group, const CommitCommand& command) const;
  void remove_expired(Moment now, Effects& effects);
  bool remove_expired_of(const ClassicGroup& group, Moment now, Effects& effects) const;

  const GroupSettings& settings_;
  ClassicGroups groups_;
  CommittedOffsets offsets_;
  std::int64_t now_ms_ = 0;  // Time of the last event.  replay() uses it for new groups.
  std::optional<Instant> next_expiry_;
};

}  // namespace muir::server
