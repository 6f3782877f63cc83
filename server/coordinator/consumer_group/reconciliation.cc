#include "server/coordinator/consumer_group/reconciliation.h"

#include <algorithm>
#include <utility>

namespace muir::server::consumer {

std::optional<CurrentAssignment> Reconciliation::step() const {
  const bool is_revoking = current.state == MemberState::unrevoked && reports_any_of(current.revoking);
  if (is_revoking || current.is_reconciled_to(target_epoch)) {
    return has_new_subscription ? revoke_unsubscribed() : std::nullopt;
  }
  CurrentAssignment next = move_to_target();
  if (next == current) return std::nullopt;
  return next;
}

// A member that reports nothing has not confirmed any revocation.
bool Reconciliation::reports_any_of(const PartitionEpochs& partitions) const {
  if (!reported) return true;
  for (const ReportedTopic& topic : *reported) {
    for (const std::int32_t index : topic.partitions) {
      if (partitions.contains({topic.topic_id, PartitionId{index}})) return true;
    }
  }
  return false;
}

CurrentAssignment Reconciliation::move_to_target() const {
  CurrentAssignment next{.epoch = current.epoch, .previous_epoch = current.epoch, .state = MemberState::unrevoked};
  for (const auto& [partition, epoch] : current.assigned) {
    const bool stays = std::ranges::binary_search(target, partition) && is_subscribed_to(partition.topic_id);
    (stays ? next.assigned : next.revoking).emplace(partition, epoch);
  }
  if (!next.revoking.empty() && reports_any_of(next.revoking)) return next;

  next.revoking.clear();
  next.epoch = target_epoch;
  next.state = MemberState::stable;
  for (const PartitionKey& partition : target) {
    if (next.assigned.contains(partition) || !is_subscribed_to(partition.topic_id)) continue;
    if (group.is_owned(partition) && !current.revoking.contains(partition)) {
      next.state = MemberState::unreleased;
    } else {
      next.assigned.emplace(partition, target_epoch);
    }
  }
  return next;
}

// A member loses the topics that it no longer reads at once, even if the next target is not computed yet.
std::optional<CurrentAssignment> Reconciliation::revoke_unsubscribed() const {
  CurrentAssignment next{.epoch = current.epoch, .previous_epoch = current.epoch, .state = current.state};
  PartitionEpochs revoking = current.revoking;
  for (const auto& [partition, epoch] : current.assigned) {
    (is_subscribed_to(partition.topic_id) ? next.assigned : revoking).emplace(partition, epoch);
  }
  if (next.assigned.size() == current.assigned.size()) return std::nullopt;
  if (reports_any_of(revoking)) {
    next.state = MemberState::unrevoked;
    next.revoking = std::move(revoking);
  }
  return next;
}

}  // namespace muir::server::consumer
