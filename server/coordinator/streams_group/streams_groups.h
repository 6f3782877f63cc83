#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/streams_group/description.h"
#include "server/coordinator/streams_group/heartbeat.h"
#include "server/coordinator/streams_group/records.h"
#include "server/coordinator/streams_group/topology_descriptions.h"

namespace muir::server::streams {

// Returns whether the broker serves the APIs of streams groups.
bool is_protocol_enabled(const BrokerConfig& config, const MetadataImage& image);

struct DescribeReply {
  DescribedGroup group;
  KeptTexts keep;
  std::shared_ptr<const TopologyDescription> description;  // Owns the strings of the group's description.
};

// The streams groups of one coordinator (KIP-1071): docs/features/streams-groups.md.  Owner: GroupMachine.
class StreamsGroups final : public GroupKind {
 public:
  static constexpr GroupType kType = GroupType::streams;

  // Both outlive this object.
  StreamsGroups(GroupMachine& machine, const GroupCluster& cluster);

  // --- commands
  std::shared_ptr<HeartbeatReply> heartbeat(const HeartbeatCommand& command, Moment now, Effects& effects);
  MaybeRefusal update_description(const wire::StreamsGroupTopologyDescriptionUpdateRequest& request,
                                  std::size_t request_bytes, Effects& effects);
  // Notes why internal topics were not created.  Heartbeats report it until the next attempt, two intervals later.
  void creation_failed(std::string_view group_id, std::string errors, Moment now);

  // --- queries
  std::shared_ptr<DescribeReply> describe(std::string_view group_id, bool with_topology_description) const;
  const ById<Group>& all() const { return groups_; }

  // --- GroupKind
  bool has(std::string_view group_id) const override { return groups_.contains(group_id); }
  void list(std::string_view prefix, std::vector<GroupListing>& listings) const override;
  bool reads(std::int16_t record_type) const override { return is_streams_record(record_type); }
  bool replay(const ReplayedRecord& replayed, bool is_live) override;
  void loaded(Moment now, Effects& effects) override;
  void imported(std::string_view group_id, Moment now) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return timers_.next(); }
  void tick(Moment now, Effects& effects) override;
  std::size_t unlogged_bytes(std::string_view group_id) const override;
  wire::ErrorCode validate_commit(const CommitCommand& command) const override;
  wire::ErrorCode validate_fetch(const OffsetFetchCommand& command) const override;
  wire::ErrorCode validate_offset_delete(std::string_view /*group_id*/) const override { return wire::ErrorCode::NONE; }
  bool is_subscribed_to(std::string_view group_id, std::string_view topic) const override;
  bool is_empty(std::string_view group_id) const override { return at(group_id).is_empty(); }
  bool can_expire(std::string_view /*group_id*/) const override { return true; }
  void add_tombstones(std::string_view group_id, Effects& effects) const override;

  // The group exists.
  std::size_t member_count(std::string_view group_id) const { return at(group_id).members.all().size(); }

 private:
  const Group& at(std::string_view group_id) const { return groups_.find(group_id)->second; }
  ApiError not_found(std::string_view group_id) const;
  MaybeRefusal run_heartbeat(const HeartbeatCommand& command, Moment now, Effects& effects, HeartbeatReply& reply);
  bool needs_description(const Group& group, const HeartbeatCommand& command, Moment now);
  void replay_tombstone(const Record& record);

  GroupMachine& machine_;
  const GroupCluster& cluster_;
  const bool keeps_descriptions_;
  ById<Group> groups_;
  GroupTimers timers_;
  TopologyDescriptions descriptions_;
};

}  // namespace muir::server::streams
