#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/consumer_group/reconciliation.h"
#include "server/coordinator/consumer_group/target_assignment.h"

namespace muir::server::consumer {

// The steps of one heartbeat or JoinGroup of a member, which are called in the order of their declarations.  Each adds
// records only if something changes.  The group stays as it is, so this object remembers the new values for the later
// steps and for the response.  Owner: one command.  The arguments outlive it.
class MemberUpdate {
 public:
  // `before` is the member, or the static member whose place it takes, or null for a new member.
  MemberUpdate(const Context& context, const ConsumerGroup& group, std::string_view member_id,
               const ConsumerGroup::Entry* before, std::vector<CoordinatorRecord>& records);

  // Gives the metadata and the partitions of the previous static member to this one.
  void take_over();
  void set_metadata(MemberMetadata metadata);
  // Begins a group epoch if `is_forced`, or a subscription, the preferred assignor or a subscribed topic has changed.
  // Returns whether it has begun one.
  bool update_group_epoch(bool is_forced = false);
  // Computes the targets of a new group epoch, unless the previous ones are more recent than `interval`.
  void update_targets(Milliseconds interval);
  void reconcile(const ReportedPartitions& reported);

  const MemberMetadata& metadata() const { return metadata_ ? *metadata_ : before_.metadata; }
  const CurrentAssignment& current() const { return current_ ? *current_ : before_.current; }
  MemberView view() const { return {member_id_, &metadata(), target()}; }
  bool needs_targets() const { return target_epoch_ < group_epoch_; }
  bool has_new_partitions() const { return current_ && current_->assigned != before_.current.assigned; }

 private:
  const Partitions* target() const;
  Assignor assignor() const;
  bool is_subscribed_to(const Uuid& topic_id) const;

  const Context& context_;
  const ConsumerGroup& group_;
  const std::string_view member_id_;
  const ConsumerGroup::Entry* const entry_;
  const Member& before_;
  RecordWriter records_;

  SubscriptionChange subscriptions_;
  bool has_new_subscription_ = false;
  bool needs_group_epoch_ = false;
  std::int32_t group_epoch_, target_epoch_;
  // Each is set if it differs from that of before_.
  std::optional<MemberMetadata> metadata_;
  std::optional<Partitions> target_;
  std::optional<CurrentAssignment> current_;
};

// Adds the records that remove members and begin a group epoch without them.
void remove_members(const Context& context, const ConsumerGroup& group,
                    const std::vector<const ConsumerGroup::Entry*>& members, std::vector<CoordinatorRecord>& records);

}  // namespace muir::server::consumer
