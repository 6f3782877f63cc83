#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/group/classic_groups.h"
#include "server/coordinator/group/committed_offsets.h"
#include "server/coordinator/group/deleted_topics.h"
#include "server/coordinator/group/group_kind.h"
#include "server/coordinator/group/group_settings.h"
#include "server/coordinator/machine/state_machine.h"

namespace muir::server {

// The group coordinator of one partition of __consumer_offsets: groups of every type and their committed offsets.
// Owner: a StateMachinePartition.
class GroupMachine final : public StateMachine {
 public:
  // `settings` outlives this object.
  GroupMachine(const GroupSettings& settings, ClassicGroups::NewId new_id)
      : settings_(settings), groups_(settings, std::move(new_id)) {}

  // Adds the groups of a type.  Called before the first record is replayed.
  template <class Kind>
  void add_kind(std::unique_ptr<Kind> kind) {
    kinds_.emplace(Kind::kType, std::move(kind));
  }

  // Returns the groups of a type that was added.
  template <class Kind>
  Kind& kind() const {
    return static_cast<Kind&>(*kinds_.at(Kind::kType));
  }

  // Returns nullopt if the group does not exist.
  std::optional<GroupType> type_of(std::string_view group_id) const;
  // Returns null if the group is classic, or does not exist.
  GroupKind* kind_of(std::string_view group_id) const;

  const GroupSettings& settings() const { return settings_; }
  ClassicGroups& groups() { return groups_; }
  const ClassicGroups& groups() const { return groups_; }
  const CommittedOffsets& offsets() const { return offsets_; }
  DeletedTopics& deleted_topics() { return deleted_topics_; }
  Offset end_offset() const { return end_offset_; }

  // Returns the first group for which the producer's open transaction has written, or an empty text.
  std::string_view group_of_transaction(ProducerId producer) const;

  // --- commands (group_offsets.cc).  Their error codes are valid once the records are committed.
  PartitionCodes commit_offsets(const CommitCommand& command, Moment now, Effects& effects);
  PartitionCodes delete_offsets(std::string_view group_id, const std::vector<TopicPartitions>& topics,
                                Effects& effects);
  wire::ErrorCode delete_group(std::string_view group_id, Effects& effects);

  // --- queries (group_description.cc)
  FetchedOffsets fetch_offsets(const OffsetFetchCommand& command) const;
  std::optional<GroupDescription> describe(std::string_view group_id) const;
  std::vector<GroupListing> list(std::string_view prefix = {}) const;  // The groups whose ids begin with `prefix`.

  // --- StateMachine
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void replay_end_of_transaction(ProducerId producer, bool is_commit) override;
  void loaded(Moment now, Effects& effects) override;
  void imported(std::string_view group_id, Moment now) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override;
  void tick(Moment now, Effects& effects) override;
  std::size_t unlogged_bytes(std::string_view group_id) const override;

 private:
  bool is_subscribed_to(std::string_view group_id, std::string_view topic) const;
  wire::ErrorCode validate_offset_delete(std::string_view group_id) const;
  FetchedOffsets::Partition fetch_offset(const OffsetFetchCommand& command, const OffsetFetchCommand::Topic& topic,
                                         std::int32_t partition, const DeletedTopics::IsStale& is_stale) const;
  std::vector<OffsetFetchCommand::Topic> committed_partitions(std::string_view group_id) const;
  wire::ErrorCode validate_commit(const CommitCommand& command, Moment now);
  wire::ErrorCode validate_commit_of(const ClassicGroup& group, const CommitCommand& command) const;
  void remove_expired(Moment now, Effects& effects);
  bool remove_expired_of(const ClassicGroup& group, Moment now, Effects& effects) const;
  bool remove_expired_offsets(std::string_view group_id, std::optional<std::int64_t> since_ms, Moment now,
                              Effects& effects) const;

  const GroupSettings& settings_;
  ClassicGroups groups_;
  std::map<GroupType, std::unique_ptr<GroupKind>> kinds_;
  CommittedOffsets offsets_;
  std::map<ProducerId, std::string> transaction_groups_;
  DeletedTopics deleted_topics_;
  Offset end_offset_{0};     // After the last replayed record.
  std::int64_t now_ms_ = 0;  // Time of the last event.  replay() uses it for new groups.
  std::optional<Instant> next_expiry_;
};

}  // namespace muir::server
