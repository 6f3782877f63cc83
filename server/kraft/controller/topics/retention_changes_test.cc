#include "server/kraft/controller/topics/retention_changes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/config/broker_config.h"
#include "server/kraft/controller/controller_testing.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/protections.h"

namespace muir::server {
namespace {

constexpr std::int64_t kRetentionDayMs = 86'400'000;

ControllerSettings keeping_settings() {
  ControllerSettings settings = ControllerFixture::settings();
  settings.undelete_retention_ms = kRetentionDayMs;
  return settings;
}

// The topic `audit` is on the brokers 2 and 3.  The controller's own file has seven days.
struct RetentionChange : ::testing::Test, ControllerFixture {
  RetentionChange() : ControllerFixture(keeping_settings()) {
    for (const int id : {2, 3, 4}) start_broker(id);
    create("audit", {{2, 3}});
  }

  static ConfigChange of_topic(const char* key, std::optional<std::string> value) {
    return {{ConfigResourceType::TOPIC, "audit"}, {{key, std::move(value)}}};
  }
  static ConfigChange of_broker(const char* id, const char* key, std::optional<std::string> value) {
    return {{ConfigResourceType::BROKER, id}, {{key, std::move(value)}}};
  }
  static std::string days(std::int64_t count) { return std::to_string(count * kRetentionDayMs); }

  void store(const ConfigChange& change) {
    RecordBatch records;
    write_config_records(change, records);
    append(records.take());
  }
  void protect() { store({protections_resource("", false), {{"audit", "somebody"}}}); }

  // Returns whether all changes of the request are accepted.
  bool alter(const std::vector<ConfigChange>& changes) {
    wire::IncrementalAlterConfigsRequest request;
    for (const ConfigChange& change : changes) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = static_cast<std::int8_t>(change.resource.type);
      resource.resource_name = change.resource.name;
      for (const auto& [key, value] : change.values) {
        auto& config = resource.configs.emplace_back();
        config.name = key;
        config.config_operation = value ? 0 : 1;
        config.value = value ? std::optional<std::string_view>(*value) : std::nullopt;
      }
    }
    bool is_accepted = true;
    for (const auto& one : run(controller.incremental_alter_configs(context(), request)).responses) {
      is_accepted &= one.error_code == wire::ErrorCode::NONE;
      EXPECT_TRUE(one.error_code == wire::ErrorCode::NONE || one.error_code == wire::ErrorCode::POLICY_VIOLATION);
    }
    return is_accepted;
  }

  void report_file(std::int32_t broker, const ConfigMap& keys) {
    ConfigMap file = BrokerConfig::embedded_default();
    file.insert(keys.begin(), keys.end());
    DeletionChange change{.broker = broker};
    for (const auto& one : defaults_of_file(*BrokerConfig::load(file))) change.file_defaults.insert(one);
    KeptTexts kept;
    run(controller.incremental_alter_configs(context(),
                                             make_link_request(deletion_call(kDeletionChangeVerb, change), kept)));
  }

  std::vector<std::int64_t> noted_ms(std::string_view name = "audit") const {
    std::vector<std::int64_t> all;
    for (const auto& note :
         notes_of_records(controller.image(), *controller.image().topics.find(StoredTopicView(name))))
      all.push_back(note.former_retention().ms);
    return all;
  }
  void sweep() {
    for (bool has_more = true; has_more;) {
      Housekeeping work = controller.sweep_deletions(context());
      has_more = work.has_more;
      append(std::move(work.records));
    }
  }
};

TEST_F(RetentionChange, AProtectionKnowsEachSynonymInTheFileOfEachReplica) {
  protect();
  report_file(2, {});
  for (const ConfigMap& keys : std::vector<ConfigMap>{{{"log.retention.hours", "-1"}},
                                                      {{"log.retention.hours", "721"}},
                                                      {{"log.retention.minutes", "43201"}},
                                                      {{"log.retention.ms", "-1"}, {"log.retention.hours", "1"}}}) {
    report_file(3, keys);
    EXPECT_FALSE(alter({of_topic("retention.ms", days(30))}));
    EXPECT_FALSE(alter({of_broker("", "log.retention.ms", days(30))}));
    EXPECT_FALSE(alter({of_broker("3", "log.retention.ms", days(30))}));
  }
  report_file(3, {{"log.retention.hours", "720"}});
  EXPECT_TRUE(alter({of_topic("retention.ms", days(30))}));
}

TEST_F(RetentionChange, TheFileOfTheControllerDoesNotCount) {
  protect();
  for (const int id : {2, 3}) report_file(id, {{"log.retention.hours", "24"}});
  EXPECT_TRUE(alter({of_topic("retention.ms", days(2))}));
  EXPECT_FALSE(alter({of_topic("retention.ms", std::nullopt)}));
  EXPECT_TRUE(noted_ms().empty());
}

TEST_F(RetentionChange, AProtectionCoversSizesAndPolicies) {
  protect();
  for (const int id : {2, 3}) report_file(id, {{"log.cleanup.policy", "compact"}, {"log.retention.bytes", "100"}});
  EXPECT_TRUE(alter({of_broker("", "log.retention.ms", "1")}));
  EXPECT_FALSE(alter({of_topic("cleanup.policy", "compact,delete")}));
  for (const int id : {2, 3}) report_file(id, {{"log.retention.bytes", "100"}});
  EXPECT_FALSE(alter({of_broker("", "log.cleanup.policy", "compact")}));
  EXPECT_FALSE(alter({of_broker("2", "log.retention.bytes", "99")}));
  EXPECT_TRUE(alter({of_broker("2", "log.retention.bytes", "200")}));
  EXPECT_FALSE(alter({of_broker("2", "log.retention.bytes", std::nullopt)}));
}

TEST_F(RetentionChange, OnlyTheBrokersOfATopicCount) {
  protect();
  EXPECT_TRUE(alter({of_broker("4", "log.retention.ms", "1")}));
  EXPECT_TRUE(alter({of_broker("3", "log.retention.ms", "-1")}));
  EXPECT_FALSE(alter({of_topic("retention.ms", days(30))}));
}

TEST_F(RetentionChange, ChangesOfOneRequestCountTogether) {
  protect();
  EXPECT_TRUE(alter({of_topic("retention.ms", days(7))}));
  EXPECT_FALSE(alter({of_broker("", "log.retention.ms", "1"), of_topic("retention.ms", std::nullopt)}));
}

TEST_F(RetentionChange, ANoteHasTheHighestRetentionThatWasLowered) {
  EXPECT_TRUE(alter({of_topic("retention.ms", days(1))}));
  EXPECT_EQ(noted_ms(), std::vector{7 * kRetentionDayMs});
  EXPECT_TRUE(alter({of_topic("retention.ms", "-1")}));
  EXPECT_TRUE(alter({of_topic("retention.ms", std::nullopt)}));
  EXPECT_TRUE(alter({of_topic("retention.ms", "1")}));
  EXPECT_EQ(noted_ms(), std::vector<std::int64_t>{-1});
}

TEST_F(RetentionChange, ALowerRetentionInAFileGetsANote) {
  report_file(2, {{"log.retention.hours", "48"}});
  report_file(3, {{"log.retention.hours", "48"}});
  EXPECT_TRUE(noted_ms().empty());
  report_file(3, {{"log.retention.minutes", "48"}});
  EXPECT_EQ(noted_ms(), std::vector{2 * kRetentionDayMs});
}

TEST_F(RetentionChange, BrokersKeepTheFormerDefaultUntilAllTopicsHaveNotes) {
  const auto name = [](int number) { return fmt::format("{:0>240}", number); };
  constexpr int kTopics = 1500;
  for (int i = 0; i < kTopics; ++i) create(name(i), {{2}});
  const auto is_held = [this] { return !controller.image().configs.of(former_defaults_resource(NodeId{2})).empty(); };
  for (const int count : {3, 2}) EXPECT_TRUE(alter({of_broker("", "log.retention.ms", days(count))}));
  EXPECT_TRUE(is_held());
  sweep();
  EXPECT_FALSE(is_held());
  for (int i = 0; i < kTopics; ++i) ASSERT_EQ(noted_ms(name(i)), std::vector{7 * kRetentionDayMs});
}

TEST_F(RetentionChange, AMoveToABrokerWithALowerDefaultIsAChangeOfTheRetention) {
  const auto move_to = [this](std::vector<std::int32_t> brokers) {
    wire::AlterPartitionReassignmentsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = "audit";
    topic.partitions.emplace_back().replicas = std::move(brokers);
    return run(controller.alter_partition_reassignments(context(), request)).responses[0].partitions[0].error_code;
  };
  report_file(4, {{"log.retention.hours", "1"}});
  protect();
  EXPECT_EQ(move_to({4, 2}), wire::ErrorCode::POLICY_VIOLATION);
  EXPECT_EQ(move_to({3, 2}), wire::ErrorCode::NONE);
  EXPECT_TRUE(noted_ms().empty());
  store({protections_resource("", false), {{"audit", std::nullopt}}});
  EXPECT_EQ(move_to({4, 2}), wire::ErrorCode::NONE);
  EXPECT_EQ(noted_ms(), std::vector{7 * kRetentionDayMs});
}

TEST_F(RetentionChange, RemovedRecordsReturnOnlyUnderTheLeadersThatHavePreparedThem) {
  for (const int id : {2, 3, 4}) {
    BrokerRegistration registration = *controller.image().cluster.broker(NodeId{id});
    registration.features.emplace(kLinksFeature, FeatureRange{0, kLinksLevelOfUndo});
    const RecordOptions options = controller.image().features.record_options();
    RecordBatch records;
    records.add(registration.to_record(options), register_broker_record_version(options.metadata_version));
    append(records.take());
  }
  EXPECT_TRUE(alter({of_topic("retention.ms", "1")}));
  const MetadataImage& image = controller.image();
  const DeletionNote note = note_for_records(image, *image.topics.find(StoredTopicView("audit"))).value();
  const auto prepare = [&] {
    return DeletionChange{.returns = {{note.id, "again", {{}}, leader_epochs_of_source(controller.image(), note)}},
                          .prepared_ms = context().wall_ms};
  };
  const auto commit = [&](const DeletionChange& change) {
    KeptTexts kept;
    const auto request = make_link_request(deletion_call(kDeletionChangeVerb, change), kept);
    return read_link_response(run(controller.incremental_alter_configs(context(), request)));
  };
  const DeletionChange outdated = prepare();
  heartbeat(2, true);

  EXPECT_EQ(commit(outdated).error().message, "A leader has changed meanwhile.");
  EXPECT_TRUE(commit(prepare()));
  EXPECT_NE(controller.image().topics.find(StoredTopicView("again")), nullptr);
}

TEST_F(RetentionChange, ANewPartitionBeginsANewNote) {
  EXPECT_TRUE(alter({of_topic("retention.ms", "1")}));
  sweep();
  EXPECT_EQ(noted_ms().size(), 1U);
  wire::CreatePartitionsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "audit";
  topic.count = 2;
  topic.assignments.reset();
  run(controller.create_partitions(context(), request));
  sweep();
  EXPECT_EQ(noted_ms(), std::vector<std::int64_t>(2, 7 * kRetentionDayMs));
}

}  // namespace
}  // namespace muir::server
