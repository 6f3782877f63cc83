#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "wire/schema/consumer_group_heartbeat_request.h"

namespace muir::server::consumer {

// The partitions that a member reports as its own.  Nullopt: the same as in its previous heartbeat.
using ReportedTopic = wire::ConsumerGroupHeartbeatRequest::TopicPartitions;
using ReportedPartitions = std::optional<std::vector<ReportedTopic>>;

// Moves the current assignment of one member a step towards its target.  The member first revokes what it loses, in its
// old epoch.  It then gets the target epoch, and each new partition as soon as no other member owns it.
struct Reconciliation {
  const ConsumerGroup& group;
  const CurrentAssignment& current;
  const Partitions& target;
  std::int32_t target_epoch = 0;
  const ReportedPartitions& reported;
  std::function<bool(const Uuid& topic_id)> is_subscribed_to;
  bool has_new_subscription = false;

  // Returns the next assignment, or nullopt if it stays as it is.
  std::optional<CurrentAssignment> step() const;

 private:
  bool reports_any_of(const PartitionEpochs& partitions) const;
  CurrentAssignment move_to_target() const;
  std::optional<CurrentAssignment> revoke_unsubscribed() const;
};

}  // namespace muir::server::consumer
