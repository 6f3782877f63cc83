#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/coordinator/streams_group/request_checks.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "wire/base/check.h"

// For tests: a coordinator on a log in memory, and members that behave like Kafka Streams.
namespace muir::server::streams {

using Request = wire::StreamsGroupHeartbeatRequest;
using Response = wire::StreamsGroupHeartbeatResponse;
using Replied = std::shared_ptr<HeartbeatReply>;

inline constexpr std::string_view kGroup = "app";

// One subtopology that reads `input` and has a store.
inline RequestedTopology stateful_topology() {
  RequestedTopology topology;
  auto& subtopology = topology.subtopologies.emplace_back();
  subtopology.subtopology_id = "0";
  subtopology.source_topics = {"input"};
  subtopology.state_changelog_topics.emplace_back().name = "changelog";
  return topology;
}

// Returns tasks as text: `A0_1 S0_2` for an active and a standby task of subtopology 0.
inline std::string text_of(const Tasks& tasks) {
  std::string text;
  for (const auto& [task, epoch] : tasks) {
    text.append(text.empty() ? "" : " ").push_back("ASW"[static_cast<std::size_t>(task.role)]);
    text.append(task.id.subtopology).append("_").append(std::to_string(task.id.partition));
  }
  return text;
}

class TestTopics {
 public:
  MetadataImagePtr image() const { return image_; }

  // Creates a topic, or adds partitions to it.
  void set(std::string_view name, std::int32_t partitions) {
    MetadataImage& image = next_image();
    if (image.topics.find(StoredTopicView(name)) == nullptr) {
      wire::TopicRecord topic;
      topic.name = name;
      topic.topic_id = Uuid::from_halves(1, static_cast<std::uint64_t>(image.last_offset.value));
      CHECK(image.topics.apply(topic, changes_));
    }
    wire::PartitionRecord partition;
    partition.topic_id = image.topics.find(StoredTopicView(name))->id;
    partition.replicas = partition.isr = {1};
    for (partition.partition_id = 0; partition.partition_id < partitions; ++partition.partition_id) {
      CHECK(image.topics.apply(partition, changes_));
    }
  }

  void remove(std::string_view name) {
    MetadataImage& image = next_image();
    wire::RemoveTopicRecord record;
    record.topic_id = image.topics.find(StoredTopicView(name))->id;
    CHECK(image.topics.apply(record, changes_));
  }

  void configure_group(std::string_view key, std::string_view value) {
    wire::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::GROUP);
    record.resource_name = kGroup;
    record.name = key;
    record.value = value;
    CHECK(next_image().configs.apply(record, changes_));
  }

 private:
  MetadataImage& next_image() {
    image_ = std::make_shared<MetadataImage>(*image_);
    image_->last_offset = Offset{image_->last_offset.value + 1};
    return *image_;
  }

  std::shared_ptr<MetadataImage> image_ = std::make_shared<MetadataImage>();
  MetadataChanges changes_;
};

// The broker has no initial rebalance delay and no assignment interval, unless `settings` has them.
inline std::shared_ptr<const BrokerConfig> test_config(ConfigMap settings = {}) {
  settings.emplace("group.streams.initial.rebalance.delay.ms", "0");
  settings.emplace("group.streams.assignment.interval.ms", "0");
  settings.merge(BrokerConfig::embedded_default());
  auto config = BrokerConfig::load(std::move(settings));
  CHECK(config.has_value());
  return std::make_shared<const BrokerConfig>(std::move(*config));
}

class TestCoordinator {
 public:
  explicit TestCoordinator(std::shared_ptr<const BrokerConfig> config = test_config())
      : cluster_([this] { return topics.image(); }, std::move(config)), machine_(load({})) {}

  TestTopics topics;
  std::vector<CoordinatorRecord> log;
  bool refuses_appends = false;

  GroupMachine& machine() { return *machine_; }
  StreamsGroups& groups() { return machine_->kind<StreamsGroups>(); }
  const Group& group() { return groups().all().at(std::string(kGroup)); }
  Moment now() const { return now_; }

  // Returns a new coordinator that has replayed `records`.
  std::unique_ptr<GroupMachine> load(const std::vector<CoordinatorRecord>& records) {
    auto machine = std::make_unique<GroupMachine>(settings_, Uuid::random);
    machine->add_kind(std::make_unique<StreamsGroups>(*machine, cluster_));
    for (const CoordinatorRecord& record : records) replay(*machine, record, false);
    Effects effects;
    machine->loaded(now_, effects);
    return machine;
  }
  void restart() { machine_ = load(log); }

  // Returns false if the log has refused the records.
  bool append(Effects& effects) {
    if (refuses_appends && !effects.records.empty()) return false;
    effects.accept();
    for (const CoordinatorRecord& record : effects.records) replay(*machine_, log.emplace_back(record), true);
    return true;
  }

  Replied heartbeat(const Request& request, std::int16_t version = 1) {
    CHECK(!check_heartbeat(request));
    Effects effects;
    Replied reply = groups().heartbeat({request, version, "client", "/127.0.0.1"}, now_, effects);
    if (!append(effects)) reply->response.error_code = wire::ErrorCode::COORDINATOR_NOT_AVAILABLE;
    return reply;
  }

  void advance(Milliseconds time) {
    now_.instant += time;
    now_.wall_ms += time.count();
    while (machine_->next_deadline() <= now_.instant) {
      Effects effects;
      machine_->tick(now_, effects);
      append(effects);
    }
  }

 private:
  static void replay(GroupMachine& machine, const CoordinatorRecord& record, bool is_live) {
    ReplayedRecord replayed{Offset{0}, kNoProducerId, ByteView(record.key), std::nullopt};
    if (record.value) replayed.value = ByteView(*record.value);
    CHECK(machine.replay(replayed, is_live));
  }

  GroupSettings settings_;
  Moment now_{Instant{} + std::chrono::hours(1), 1'000'000};
  GroupCluster cluster_;
  std::unique_ptr<GroupMachine> machine_;
};

// A stream thread.  It has the tasks of the last response that had any, and reports them in its next heartbeat.
struct TestMember {
  explicit TestMember(const std::string& member_id, const std::string& process = "")
      : id(member_id), process_id(process.empty() ? member_id : process) {}

  std::string id, process_id;
  std::optional<std::string> instance_id;
  std::int32_t epoch = kJoinEpoch;
  Tasks tasks;

  Request request() const {
    Request request;
    request.group_id = kGroup;
    request.member_id = id;
    request.member_epoch = epoch;
    request.instance_id = instance_id;
    set_tasks<Request::TaskIds>(request, tasks, [](const std::string& text) { return std::string_view(text); });
    if (epoch != kJoinEpoch) return request;
    request.rebalance_timeout_ms = 10'000;
    request.process_id = process_id;
    request.topology = stateful_topology();
    return request;
  }

  void accept(const Response& response) {
    if (response.error_code != wire::ErrorCode::NONE) return;
    epoch = response.member_epoch;
    if (!response.active_tasks) return;
    tasks.clear();
    add(Role::active, *response.active_tasks);
    add(Role::standby, *response.standby_tasks);
    add(Role::warmup, *response.warmup_tasks);
  }

  void add(Role role, const std::vector<Response::TaskIds>& listed) {
    for (const auto& ids : listed) {
      for (const std::int32_t partition : ids.partitions)
        tasks[{role, {std::string(ids.subtopology_id), partition}}] = 0;
    }
  }

  Replied send(TestCoordinator& coordinator, const Request& sent) {
    Replied reply = coordinator.heartbeat(sent);
    accept(reply->response);
    return reply;
  }
  Replied beat(TestCoordinator& coordinator) { return send(coordinator, request()); }
  Replied leave(TestCoordinator& coordinator, std::int32_t leave_epoch = kLeaveEpoch) {
    epoch = leave_epoch;
    return beat(coordinator);
  }
};

}  // namespace muir::server::streams
