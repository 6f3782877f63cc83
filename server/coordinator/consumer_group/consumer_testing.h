#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/coordinator/consumer_group/classic_members.h"
#include "server/coordinator/consumer_group/heartbeats.h"
#include "server/coordinator/consumer_group/migration.h"
#include "server/coordinator/consumer_group/topic_regex.h"
#include "server/coordinator/group/group_testing.h"
#include "server/coordinator/machine/record_coding.h"
#include "wire/schema/consumer_protocol_assignment.h"
#include "wire/schema/consumer_protocol_subscription.h"

namespace muir::server::consumer {

// A group coordinator with consumer groups and a metadata image.  It sends each request where its handler does.  The
// assignment interval is zero unless a test sets it.
class ConsumerTestHarness : public GroupTestHarness {
 public:
  explicit ConsumerTestHarness(ConfigMap overrides = {}, GroupSettings classic = {})
      : GroupTestHarness(classic), cluster_([this] { return image_; }, config_with(std::move(overrides))) {
    add_kinds = [this](GroupMachine& machine) {
      const auto new_id = [this] { return Uuid::from_halves(1, ++member_ids_); };
      machine.add_kind(std::make_unique<ConsumerGroups>(machine, cluster_, new_id));
    };
    start();
  }

  ConsumerGroups& consumers() { return machine().kind<ConsumerGroups>(); }
  const ConsumerGroup* find_group() { return consumers().find(kGroup); }
  const ConsumerGroup& consumer_group() { return *find_group(); }
  const Member& member_of(std::string_view id) { return consumer_group().find(id)->second; }
  const BrokerConfig& config() const { return *cluster_.broker_config(); }

  // --- metadata
  const MetadataImage& image() const { return *image_; }
  Uuid id_of(std::string_view topic) const { return image_->topics.find(StoredTopicView(topic))->id; }

  // Creates the topic, or adds partitions to it.
  void set_topic(std::string_view name, std::int32_t partitions) {
    const bool is_new = image_->topics.find(StoredTopicView(name)) == nullptr;
    const Uuid id = is_new ? Uuid::from_halves(2, ++topic_ids_) : id_of(name);
    MetadataImage& next = next_image();
    if (is_new) CHECK(next.topics.apply(wire::TopicRecord{.name = name, .topic_id = id}, changes_));
    for (std::int32_t index = 0; index < partitions; ++index) {
      CHECK(next.topics.apply(wire::PartitionRecord{.partition_id = index, .topic_id = id}, changes_));
    }
  }

  void delete_topic(std::string_view name) {
    const wire::RemoveTopicRecord record{.topic_id = id_of(name)};
    CHECK(next_image().topics.apply(record, changes_));
  }

  void set_group_config(std::string_view key, std::string_view value) {
    const auto type = static_cast<std::int8_t>(ConfigResourceType::GROUP);
    CHECK(next_image().configs.apply({type, kGroup, key, value}, changes_));
  }

  // Returns the partitions as `a0 a1 b0`.
  std::string text_of(const Partitions& partitions) const {
    std::string text;
    for (const auto& [topic_id, index] : partitions) {
      const TopicImage* topic = image_->topics.find(topic_id);
      text += (text.empty() ? "" : " ") + (topic != nullptr ? topic->name.name : "?") + std::to_string(index.value);
    }
    return text;
  }

  // The inverse of text_of(), for names of one letter and indexes of one digit.
  Partitions partitions(std::string_view text) const {
    std::vector<PartitionKey> parsed;
    for (std::size_t at = 0; at < text.size(); at += 3)
      parsed.push_back({id_of(text.substr(at, 1)), PartitionId{text[at + 1] - '0'}});
    return to_sorted(std::move(parsed));
  }

  // --- the consumer protocol
  static HeartbeatRequest request(std::string_view id, std::int32_t epoch) {
    return {.group_id = kGroup, .member_id = id, .member_epoch = epoch};
  }

  static HeartbeatRequest first_request(std::string_view id, std::vector<std::string_view> topics = {"a"}) {
    HeartbeatRequest first = request(id, kJoinEpoch);
    first.rebalance_timeout_ms = 20'000;
    first.subscribed_topic_names = std::move(topics);
    first.topic_partitions = std::vector<ReportedTopic>();
    return first;
  }

  // The client may describe all topics but `hidden_topic`.
  HeartbeatResult send(const HeartbeatRequest& sent, std::string_view hidden_topic = "") {
    HeartbeatResult result{.refusal = check_request(sent, version, config())};
    if (result.refusal) return result;
    run([&](Moment at, Effects& effects) {
      result = consumer::heartbeat(consumers(), sent, {"app", "/127.0.0.1"}, at, effects);
      was_atomic = effects.is_atomic;
    });
    if (result.lookup) resolve(*result.lookup, hidden_topic);
    return result;
  }

  // Returns the response as `epoch` or `epoch: partitions`, or the name of its error.
  std::string say(const HeartbeatRequest& sent, std::string_view hidden_topic = "") {
    const HeartbeatResult result = send(sent, hidden_topic);
    if (result.refusal) return std::string(wire::name(result.refusal->code));
    return std::to_string(result.member_epoch) + (result.assignment ? ": " + text_of(*result.assignment) : "");
  }

  std::string beat(std::string_view id, std::int32_t epoch, std::optional<std::string_view> owned = std::nullopt) {
    HeartbeatRequest sent = request(id, epoch);
    if (owned) sent.topic_partitions = by_topic<ReportedTopic>(partitions(*owned));
    return say(sent);
  }

  // --- the classic protocol
  JoinCommand classic(std::string id, std::string_view owned = "") const {
    wire::ConsumerProtocolSubscription subscription{.topics = {"a"}, .rack_id = "rack"};
    for (const ReportedTopic& topic : by_topic<ReportedTopic>(partitions(owned))) {
      subscription.owned_partitions.push_back({image_->topics.find(topic.topic_id)->name.name, topic.partitions});
    }
    JoinCommand command = member(std::move(id));
    command.protocols.front().metadata = share(encode_value(3, subscription));
    return command;
  }

  SharedBytes assignment(std::string_view text) const {
    return encode_assignment(partitions(text), *classic("").protocols.front().metadata, *image_);
  }

  ToldPtr<JoinResult> join_any(JoinCommand command) {
    auto response = std::make_shared<Told<JoinResult>>();
    run([&](Moment at, Effects& effects) { join_group(machine(), command, reply_to(response), at, effects); });
    return response;
  }

  ToldPtr<SyncResult> sync_any(const SyncCommand& command) {
    if (find_group() == nullptr) return sync(command);
    auto response = std::make_shared<Told<SyncResult>>();
    run([&](Moment at, Effects& effects) {
      sync_group(consumers(), consumer_group(), command, reply_to(response), at, effects);
    });
    return response;
  }

  ErrorCode heartbeat_any(const std::string& id, std::int32_t generation) {
    if (find_group() == nullptr) return GroupTestHarness::heartbeat(id, generation);
    return classic_heartbeat(consumers(), consumer_group(), {id}, generation, now());
  }

  std::optional<std::vector<ErrorCode>> leave_any(const std::vector<MemberIdentity>& members) {
    if (find_group() == nullptr) return leave(members);
    std::vector<ErrorCode> codes;
    run([&](Moment at, Effects& effects) { codes = leave_group(consumers(), consumer_group(), members, at, effects); });
    return codes;
  }

  // --- offsets
  CommitCommand commit_of(std::string_view id, std::int32_t epoch, std::string_view text) const {
    CommitCommand command{.group_id = kGroup, .member = {id}, .generation_id = epoch, .version = 9};
    for (const auto& [topic_id, index] : partitions(text)) {
      command.topics.push_back(
          {image_->topics.find(topic_id)->name.name, topic_id, {{.index = index.value, .offset = 7}}});
    }
    return command;
  }

  std::int16_t version = 1;  // The version of ConsumerGroupHeartbeat.
  bool was_atomic = true;    // Whether the last heartbeat wrote one batch.

 private:
  static std::shared_ptr<const BrokerConfig> config_with(ConfigMap overrides) {
    overrides.emplace("group.consumer.assignment.interval.ms", "0");
    overrides.merge(BrokerConfig::embedded_default());
    auto config = BrokerConfig::load(std::move(overrides));
    CHECK(config);
    return std::make_shared<const BrokerConfig>(std::move(*config));
  }

  MetadataImage& next_image() {
    image_ = std::make_shared<MetadataImage>(*image_);
    ++image_->last_offset;
    return *image_;
  }

  void resolve(const RegexLookup& lookup, std::string_view hidden_topic) {
    const TopicRegex regex(lookup.regex);
    TopicNames topics;
    for (const auto& [topic, id] : lookup.image->topics.ids_by_name()) {
      if (topic.name != hidden_topic && regex.matches(topic.name)) topics.push_back(topic.name);
    }
    run([&](Moment at, Effects& effects) { store_matches(consumers(), kGroup, lookup, topics, at, effects); });
  }

  std::shared_ptr<MetadataImage> image_ = std::make_shared<MetadataImage>();
  MetadataChanges changes_;
  GroupCluster cluster_;
  std::uint64_t member_ids_ = 0, topic_ids_ = 0;
};

}  // namespace muir::server::consumer
