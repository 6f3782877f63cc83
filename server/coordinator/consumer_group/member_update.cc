#include "server/coordinator/consumer_group/member_update.h"

#include <algorithm>
#include <utility>

namespace muir::server::consumer {
namespace {

const Member kNewMember;
const Partitions kNoPartitions;

// A timestamp in the future comes from a coordinator with another clock, and must not delay the group.
bool is_due(const TargetEpoch& previous, Milliseconds interval, std::int64_t now_ms) {
  return previous.timestamp_ms <= now_ms - interval.count() || previous.timestamp_ms > now_ms;
}

}  // namespace

MemberUpdate::MemberUpdate(const Context& context, const ConsumerGroup& group, std::string_view member_id,
                           const ConsumerGroup::Entry* before, std::vector<CoordinatorRecord>& records)
    : context_(context),
      group_(group),
      member_id_(member_id),
      entry_(before),
      before_(before != nullptr ? before->second : kNewMember),
      records_(group.id(), records),
      subscriptions_(group),
      group_epoch_(group.group_epoch.epoch),
      target_epoch_(group.target_epoch.epoch) {}

void MemberUpdate::take_over() {
  if (entry_->first != member_id_) {
    records_.write_member_tombstones(entry_->first);
    records_.write(member_id_, before_.metadata);
    records_.write(member_id_, before_.target ? *before_.target : kNoPartitions);
  }
  current_ = before_.current;
  current_->epoch = current_->previous_epoch = kJoinEpoch;
  records_.write(member_id_, *current_);
}

void MemberUpdate::set_metadata(MemberMetadata metadata) {
  const MemberMetadata& old = before_.metadata;
  if (metadata == old) return;
  records_.write(member_id_, metadata);
  subscriptions_.add(old, -1);
  subscriptions_.add(metadata, +1);
  for (const std::string_view regex : subscriptions_.unused_regexes()) {
    records_.write_tombstone(RecordType::resolved_regex, regex);
  }
  const bool has_new_topics = metadata.topics != old.topics;
  const bool has_new_regex = metadata.regex != old.regex;
  // An expression that is not resolved yet begins its epoch when it is.
  const bool knows_matches = metadata.regex.empty() || group_.find_resolved(metadata.regex) != nullptr;
  metadata_ = std::move(metadata);
  has_new_subscription_ = has_new_topics || has_new_regex;
  needs_group_epoch_ =
      has_new_topics || (has_new_regex && knows_matches) || assignor() != group_.preferred_assignor(context_.settings);
}

bool MemberUpdate::update_group_epoch(bool is_forced) {
  const std::int64_t hash = subscriptions_.topics_hash(context_);
  if (is_forced || needs_group_epoch_ || hash != group_.group_epoch.topics_hash) {
    const GroupEpoch next = group_.group_epoch.next(hash);
    records_.write(next);
    group_epoch_ = next.epoch;
  }
  if (group_.has_partition_metadata) records_.write_tombstone(RecordType::partition_metadata);
  return group_epoch_ != group_.group_epoch.epoch;
}

void MemberUpdate::update_targets(Milliseconds interval) {
  if (!needs_targets() || !is_due(group_.target_epoch, interval, context_.now.wall_ms)) return;
  std::vector<MemberView> members = members_with(group_, entry_, view());
  std::vector<Partitions> targets = compute_targets(assignor(), members, group_, *context_.image);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (members[i].target != nullptr && *members[i].target == targets[i]) continue;
    records_.write(members[i].id, targets[i]);
    if (members[i].id == member_id_) target_ = std::move(targets[i]);
  }
  target_epoch_ = group_epoch_;
  records_.write(TargetEpoch{target_epoch_, context_.now.wall_ms});
}

void MemberUpdate::reconcile(const ReportedPartitions& reported) {
  const Reconciliation reconciliation{
      .group = group_,
      .current = current(),
      .target = target() != nullptr ? *target() : kNoPartitions,
      .target_epoch = target_epoch_,
      .reported = reported,
      .is_subscribed_to = [this](const Uuid& topic_id) { return is_subscribed_to(topic_id); },
      .has_new_subscription = has_new_subscription_};
  auto next = reconciliation.step();
  if (!next) return;
  current_ = std::move(next);
  records_.write(member_id_, *current_);
}

const Partitions* MemberUpdate::target() const {
  const std::optional<Partitions>& newest = target_ ? target_ : before_.target;
  return newest ? &*newest : nullptr;
}

Assignor MemberUpdate::assignor() const {
  return group_.preferred_assignor(context_.settings, before_.metadata.assignor, metadata().assignor);
}

bool MemberUpdate::is_subscribed_to(const Uuid& topic_id) const {
  const TopicImage* topic = context_.image->topics.find(topic_id);
  if (topic == nullptr) return false;
  if (std::ranges::binary_search(metadata().topics, topic->name.name)) return true;
  const ResolvedRegex* resolved = group_.find_resolved(metadata().regex);
  return resolved != nullptr && std::ranges::binary_search(resolved->topics, topic->name.name);
}

void remove_members(const Context& context, const ConsumerGroup& group,
                    const std::vector<const ConsumerGroup::Entry*>& members, std::vector<CoordinatorRecord>& records) {
  RecordWriter writer(group.id(), records);
  SubscriptionChange subscriptions(group);
  for (const ConsumerGroup::Entry* member : members) {
    writer.write_member_tombstones(member->first);
    subscriptions.add(member->second.metadata, -1);
  }
  for (const std::string_view regex : subscriptions.unused_regexes()) {
    writer.write_tombstone(RecordType::resolved_regex, regex);
  }
  const GroupEpoch next = group.group_epoch.next(subscriptions.topics_hash(context));
  writer.write(next);
  // The next member of an empty group gets its partitions without waiting for the interval.
  if (members.size() == group.members().size()) writer.write(TargetEpoch{next.epoch, 0});
}

}  // namespace muir::server::consumer
