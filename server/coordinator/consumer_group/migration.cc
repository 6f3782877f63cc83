#include "server/coordinator/consumer_group/migration.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/machine/record_coding.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/consumer_protocol_subscription.h"

namespace muir::server::consumer {
namespace {

// Each version of the embedded protocol begins with the fields of the previous one, so a newer one is read as this.
constexpr std::int16_t kEmbeddedVersionMax = 3;

constexpr std::string_view kMalformed = "the embedded consumer protocol is malformed.";

template <wire::Message Message>
Result<Message> decode_embedded(ByteView bytes) {
  wire::Reader reader(bytes);
  const std::int16_t version = reader.read_int16();
  if (!reader.ok()) return reader.error();
  return decode_body<Message>(reader, std::min(version, kEmbeddedVersionMax));
}

// Returns the topics that exist, by their ids.
template <class Topic>
std::vector<ReportedTopic> with_ids(const std::vector<Topic>& topics, const MetadataImage& image) {
  std::vector<ReportedTopic> found;
  for (const Topic& topic : topics) {
    if (const TopicImage* known = image.topics.find(StoredTopicView(topic.topic))) {
      found.push_back({.topic_id = known->id, .partitions = topic.partitions});
    }
  }
  return found;
}

// Adds the partitions to `current`.  Fails as upgrade().
std::optional<std::string_view> read_assignment(ByteView bytes, std::int32_t generation, const MetadataImage& image,
                                                CurrentAssignment& current) {
  if (bytes.empty()) return std::nullopt;
  const auto assignment = decode_embedded<wire::ConsumerProtocolAssignment>(bytes);
  if (!assignment) return kMalformed;
  if (assignment->user_data && !assignment->user_data->empty()) {
    return "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default "
           "assignor before re-attempting the upgrade.";
  }
  for (const ReportedTopic& topic : with_ids(assignment->assigned_partitions, image)) {
    for (const std::int32_t index : topic.partitions)
      current.assigned[{topic.topic_id, PartitionId{index}}] = generation;
  }
  return std::nullopt;
}

// A member that has joined in the present rebalance need not offer the protocol of the previous generation.
SharedBytes subscription_of(const ClassicGroup& group, const ClassicMember& member) {
  const SharedBytes chosen = member.metadata(group.protocol_name().value_or(""));
  return chosen->empty() && !member.protocols.empty() ? member.protocols.front().metadata : chosen;
}

std::optional<std::string_view> upgrade_member(const ClassicGroup& classic, const ClassicMember& member,
                                               const MetadataImage& image, ConsumerGroup& upgraded) {
  const std::int32_t generation = classic.generation_id();
  CurrentAssignment current{.epoch = generation, .previous_epoch = generation};
  if (const auto failure = read_assignment(*member.assignment, generation, image, current)) return failure;
  auto subscription = parse_subscription(*subscription_of(classic, member), image);
  if (!subscription) return kMalformed;
  upgraded.set_metadata(member.member_id, {.instance_id = member.group_instance_id,
                                           .rack_id = std::move(subscription->rack_id),
                                           .client_id = member.client_id,
                                           .client_host = member.client_host,
                                           .topics = std::move(subscription->topics),
                                           .rebalance_timeout = member.rebalance_timeout,
                                           .classic = ClassicMetadata{member.session_timeout, member.protocols}});
  upgraded.set_target(member.member_id, partitions_of(current.assigned));
  upgraded.set_current(member.member_id, std::move(current));
  return std::nullopt;
}

ClassicMember downgrade_member(const MemberView& member) {
  const MemberMetadata& metadata = *member.metadata;
  return {.member_id = std::string(member.id),
          .group_instance_id = metadata.instance_id,
          .client_id = metadata.client_id,
          .client_host = metadata.client_host,
          .rebalance_timeout = metadata.rebalance_timeout,
          .session_timeout = metadata.classic->session_timeout,
          .protocol_type = std::string(kProtocolType),
          .protocols = metadata.classic->protocols};
}

}  // namespace

std::optional<ClassicSubscription> parse_subscription(ByteView bytes, const MetadataImage& image) {
  auto decoded = decode_embedded<wire::ConsumerProtocolSubscription>(bytes);
  wire::ReplacedTexts replaced;
  if (!decoded || !wire::replace_invalid_text(*decoded, replaced)) return std::nullopt;
  ClassicSubscription subscription{.topics = to_sorted(std::move(decoded->topics)),
                                   .owned = with_ids(decoded->owned_partitions, image)};
  if (decoded->rack_id && !decoded->rack_id->empty()) subscription.rack_id = decoded->rack_id;
  return subscription;
}

SharedBytes encode_assignment(const Partitions& partitions, ByteView subscription, const MetadataImage& image) {
  wire::ConsumerProtocolAssignment assignment;
  for (ReportedTopic& topic : by_topic<ReportedTopic>(partitions)) {
    if (const TopicImage* known = image.topics.find(topic.topic_id)) {
      assignment.assigned_partitions.push_back({.topic = known->name.name, .partitions = std::move(topic.partitions)});
    }
  }
  const auto version = std::clamp<std::int16_t>(wire::Reader(subscription).read_int16(), 0, kEmbeddedVersionMax);
  return share(encode_value(version, assignment));
}

std::optional<std::string_view> upgrade(const Context& context, const ClassicGroup& classic, ConsumerGroup& upgraded) {
  if (!context.settings.allows_upgrade) return "online upgrade is disabled.";
  if (!classic.uses_consumer_protocol()) return "the group does not use the consumer embedded protocol.";
  if (classic.members().size() > context.settings.group_max_size) {
    return "the group size exceeds the consumer group maximum size.";
  }
  for (const auto& [id, member] : classic.members()) {
    if (const auto failure = upgrade_member(classic, member, *context.image, upgraded)) return failure;
  }
  // A group in its first rebalance has generation 0, which is no epoch.
  const std::int32_t epoch = std::max(classic.generation_id(), 1);
  upgraded.group_epoch = {epoch, upgraded.topics_hash(context)};
  upgraded.target_epoch = {epoch, 0};
  return std::nullopt;
}

ClassicGroup downgrade(const Context& context, const ConsumerGroup& group, const std::vector<MemberView>& members,
                       bool needs_rebalance) {
  ClassicGroup::Stored stored{.generation = group.group_epoch.epoch, .protocol_type = std::string(kProtocolType)};
  // The record has no field for a state.  Without a time, the next coordinator rebalances the group too.
  if (!needs_rebalance) stored.state_since_ms = context.now.wall_ms;
  for (const MemberView& member : members) stored.members.push_back(downgrade_member(member));
  stored.protocol_name = ClassicGroup::restore(group.id(), stored).select_protocol();
  for (std::size_t i = 0; i < members.size(); ++i) {
    ClassicMember& member = stored.members[i];
    member.assignment = encode_assignment(members[i].target != nullptr ? *members[i].target : Partitions(),
                                          *member.metadata(*stored.protocol_name), *context.image);
  }
  return ClassicGroup::restore(group.id(), std::move(stored));
}

}  // namespace muir::server::consumer
