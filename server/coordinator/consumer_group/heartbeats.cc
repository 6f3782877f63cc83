#include "server/coordinator/consumer_group/heartbeats.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "server/coordinator/consumer_group/member_update.h"
#include "server/coordinator/consumer_group/migration.h"

namespace muir::server::consumer {

using wire::ErrorCode;

namespace {

HeartbeatResult group_not_found(std::string message) {
  return {.refusal = ApiError{ErrorCode::GROUP_ID_NOT_FOUND, std::move(message)}};
}

// A classic group can be upgraded before its leader has noticed new partitions.
bool has_unowned_partitions(const ConsumerGroup& group, const MetadataImage& image) {
  for (const auto& [name, count] : group.topics()) {
    const TopicImage* topic = image.topics.find(StoredTopicView(name));
    if (topic == nullptr) continue;
    for (const auto& [index, partition] : topic->partitions) {
      if (!group.is_owned({topic->id, index})) return true;
    }
  }
  return false;
}

// Such a member may have its target from a previous expression.
bool has_member_with_target(const ConsumerGroup& group, std::string_view regex) {
  return std::ranges::any_of(group.members(), [regex](const ConsumerGroup::Entry& entry) {
    const Member& member = entry.second;
    return member.metadata.regex == regex && member.target && !member.target->empty();
  });
}

// One heartbeat.  In its request, a field that is null has not changed.
class Heartbeat {
 public:
  Heartbeat(ConsumerGroups& groups, const HeartbeatRequest& request, GroupClient client, Moment now, Effects& effects,
            const TopicRegex* regex)
      : groups_(groups),
        context_(groups.begin(now)),
        request_(request),
        client_(client),
        effects_(effects),
        regex_(regex) {
    // In version 0 the coordinator chooses the id.
    member_id_ = request.member_id.empty() && is_joining() ? groups.new_member_id() : std::string(request.member_id);
  }

  HeartbeatResult run() {
    if (is_joining() && !effects_.reserve(groups_.timers().growth_by_session(request_.group_id, member_id_))) return {};
    const ConsumerGroup* group = groups_.find(request_.group_id);
    if (group == nullptr) return run_without_group();
    if (is_leaving()) return leave(*group);
    if (auto refusal = check(*group)) return {.refusal = std::move(refusal)};
    return update(*group, false);
  }

 private:
  bool is_joining() const { return request_.member_epoch == kJoinEpoch; }
  bool is_leaving() const { return request_.member_epoch < 0; }

  // Clients send all fields after an error, and then need their assignment again.
  bool is_full_request() const {
    return request_.rebalance_timeout_ms != -1 && request_.topic_partitions &&
           (request_.subscribed_topic_names || request_.subscribed_topic_regex);
  }

  std::optional<ApiError> check(const ConsumerGroup& group) const {
    return check_heartbeat(context_.settings, group, request_, member_id_, regex_);
  }

  HeartbeatResult run_without_group() {
    const std::string_view id = request_.group_id;
    const std::optional<GroupType> type = groups_.machine().type_of(id);
    if (is_joining() && (!type || type == GroupType::classic)) return create_group();
    if (type) return group_not_found(fmt::format("Group {} is not a consumer group.", id));
    return group_not_found(fmt::format("{} {} not found.", is_leaving() ? "Group" : "Consumer group", id));
  }

  HeartbeatResult create_group() {
    ConsumerGroup group(request_.group_id);
    ClassicGroup* classic = groups_.machine().groups().find(group.id());
    const bool is_upgrade = classic != nullptr && !classic->is(ClassicState::empty);
    if (const auto reason = is_upgrade ? upgrade(context_, *classic, group) : std::nullopt) {
      return group_not_found(
          fmt::format("Cannot upgrade classic group {} to consumer group because {}", group.id(), *reason));
    }
    if (auto refusal = check(group)) return {.refusal = std::move(refusal)};
    if (classic != nullptr) effects_.records.push_back(group_metadata_tombstone(group.id()));
    if (is_upgrade) {
      RecordWriter(group.id(), effects_.records).write_group(group);
      move_members(*classic, group);
    }
    const bool was_rebalancing = is_upgrade && !classic->is(ClassicState::stable);
    return update(group, was_rebalancing || has_unowned_partitions(group, *context_.image));
  }

  // Members that wait for a rebalance of the classic group have to join again.
  void move_members(ClassicGroup& classic, const ConsumerGroup& group) {
    for (const auto& [id, member] : classic.members()) {
      groups_.set_timer(ConsumerGroups::kSessionTimer, group, id, member.session_timeout);
    }
    effects_.if_accepted.emplace_back([&classic](Effects& effects) {
      for (auto& [id, member] : classic.members()) {
        classic.answer_join(member, {.error = ErrorCode::REBALANCE_IN_PROGRESS, .member_id = id}, effects);
        classic.answer_sync(member, {.error = ErrorCode::REBALANCE_IN_PROGRESS}, effects);
      }
    });
  }

  HeartbeatResult update(const ConsumerGroup& group, bool needs_group_epoch) {
    const ConsumerGroup::Entry* replaced = is_joining() ? group.find_static(request_.instance_id) : nullptr;
    const ConsumerGroup::Entry* before = replaced != nullptr ? replaced : group.find(member_id_);
    const auto config = groups_.cluster().config_of(group.id());
    MemberUpdate member(context_, group, member_id_, before, effects_.records);
    if (replaced != nullptr) member.take_over();
    if (may_change(member.metadata())) member.set_metadata(changed(member.metadata()));
    if (member.update_group_epoch(needs_group_epoch)) effects_.count(CoordinatorEvent::consumer_rebalances);
    if (member.needs_targets()) member.update_targets(config->duration("consumer.assignment.interval.ms"));
    member.reconcile(request_.topic_partitions);
    split_if_large(effects_);
    groups_.set_timer(ConsumerGroups::kSessionTimer, group, member_id_,
                      config->duration("consumer.session.timeout.ms"));

    HeartbeatResult result{.member_id = member_id_,
                           .member_epoch = member.current().epoch,
                           .heartbeat_interval = config->duration("consumer.heartbeat.interval.ms")};
    if (is_joining() || is_full_request() || member.has_new_partitions()) {
      result.assignment = partitions_of(member.current().assigned);
    }
    const std::string& regex = member.metadata().regex;
    if (!regex.empty() && groups_.begin_resolving(group, regex)) result.lookup = RegexLookup{regex, context_.image};
    return result;
  }

  // Returns false for most heartbeats, which then copy nothing.
  bool may_change(const MemberMetadata& metadata) const {
    const auto differs = [](std::optional<std::string_view> sent, const std::optional<std::string>& known) {
      return sent && known != *sent;
    };
    return request_.subscribed_topic_names || request_.subscribed_topic_regex || request_.rebalance_timeout_ms != -1 ||
           differs(request_.instance_id, metadata.instance_id) || differs(request_.rack_id, metadata.rack_id) ||
           differs(request_.server_assignor, metadata.assignor) || client_.client_id != metadata.client_id ||
           client_.host != metadata.client_host || metadata.classic;
  }

  MemberMetadata changed(MemberMetadata metadata) const {
    if (request_.instance_id) metadata.instance_id = request_.instance_id;
    if (request_.rack_id) metadata.rack_id = request_.rack_id;
    if (request_.rebalance_timeout_ms != -1) metadata.rebalance_timeout = Milliseconds(request_.rebalance_timeout_ms);
    if (request_.server_assignor) metadata.assignor = request_.server_assignor;
    if (request_.subscribed_topic_names) metadata.topics = to_sorted(*request_.subscribed_topic_names);
    if (request_.subscribed_topic_regex) metadata.regex = *request_.subscribed_topic_regex;
    metadata.client_id = client_.client_id;
    metadata.client_host = client_.host;
    metadata.classic.reset();
    return metadata;
  }

  HeartbeatResult leave(const ConsumerGroup& group) {
    if (auto refusal = check_member(group, {member_id_, request_.instance_id})) return {.refusal = std::move(refusal)};
    const ConsumerGroup::Entry* member = group.find(member_id_);
    if (request_.member_epoch == kStaticLeaveEpoch) {
      RecordWriter(group.id(), effects_.records).write(member_id_, released(member->second.current));
    } else {
      groups_.remove(context_, group, {member}, effects_);
    }
    return {.member_id = member_id_, .member_epoch = request_.member_epoch};
  }

  // The instance keeps its partitions until its session ends.  Its next member begins with epoch 0.
  static CurrentAssignment released(CurrentAssignment current) {
    current.epoch = kStaticLeaveEpoch;
    current.revoking.clear();
    for (auto& [partition, epoch] : current.assigned) epoch = kJoinEpoch;
    return current;
  }

  ConsumerGroups& groups_;
  const Context context_;
  const HeartbeatRequest& request_;
  const GroupClient client_;
  Effects& effects_;
  const TopicRegex* const regex_;  // May be null.
  std::string member_id_;
};

}  // namespace

HeartbeatResult heartbeat(ConsumerGroups& groups, const HeartbeatRequest& request, GroupClient client, Moment now,
                          Effects& effects, const TopicRegex* regex) {
  return Heartbeat(groups, request, client, now, effects, regex).run();
}

void store_matches(ConsumerGroups& groups, std::string_view group_id, const RegexLookup& lookup, TopicNames topics,
                   Moment now, Effects& effects) {
  groups.end_resolving(group_id, lookup.regex);
  const ConsumerGroup* group = groups.find(group_id);
  if (group == nullptr || group->subscribers_of_regex(lookup.regex) == 0) return;
  const Context context = groups.begin(now);
  const ResolvedRegex* old = group->find_resolved(lookup.regex);
  const bool has_new_topics =
      old != nullptr ? old->topics != topics : !topics.empty() || has_member_with_target(*group, lookup.regex);
  SubscriptionChange change(*group);
  if (old != nullptr) change.add(old->topics, -1);
  change.add(topics, +1);
  RecordWriter records(group_id, effects.records);
  records.write(lookup.regex, ResolvedRegex{std::move(topics), lookup.image->last_offset.value, now.wall_ms});
  const std::int64_t hash = change.topics_hash(context);
  if (!has_new_topics && hash == group->group_epoch.topics_hash) return;
  records.write(group->group_epoch.next(hash));
  effects.count(CoordinatorEvent::consumer_rebalances);
}

}  // namespace muir::server::consumer
