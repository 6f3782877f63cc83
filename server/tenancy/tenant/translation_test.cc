#include "server/tenancy/tenant/translation.h"

#include <optional>
#include <random>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tenancy/tenant/tenant_session.h"
#include "server/tenancy/tenant/translation_state.h"
#include "server/tenancy/tenant/translation_testing.h"
#include "wire/codec/sample_message_testing.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/describe_topic_partitions_request.h"
#include "wire/schema/describe_topic_partitions_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/join_group_request.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/registry.h"
#include "wire/schema/streams_group_heartbeat_request.h"
#include "wire/schema/sync_group_request.h"
#include "wire/schema/sync_group_response.h"

namespace muir::server {
namespace {

using namespace std::string_view_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

const Uuid kStoredId = Uuid::from_halves(11, 22);

class TranslationTest : public ::testing::Test {
 protected:
  TranslationTest() { session_.tenant = make_tenant("acme"); }

  // Begins the next request.
  template <class Request>
  Request stored(Request request, std::int16_t version = Request::kVersions.max) {
    translation_.emplace(session_, Request::kApiKey, version);
    translation_->to_stored(request);
    return request;
  }

  template <class Response>
  Response shown(Response response) {
    if (!translation_) translation_.emplace(session_, Response::kApiKey, Response::kVersions.max);
    translation_->to_client(response);
    return response;
  }

  TenantSession session_;
  std::optional<Translation> translation_;
};

TEST_F(TranslationTest, ChangesNothingWithoutATenant) {
  wire::HeartbeatRequest request{.group_id = "g"};
  Translation().to_stored(request);
  EXPECT_EQ(request.group_id, "g");
}

TEST_F(TranslationTest, PrefixesEveryNameThatABrokerAccepts) {
  wire::OffsetCommitRequest request{.group_id = ""};
  request.topics = {{.name = "t"}, {.name = "acme__t"}, {.name = "__consumer_offsets"}, {.name = ".."}, {.name = ""}};
  request = stored(request, 9);
  std::vector<std::string_view> names;
  names.reserve(request.topics.size());
  for (const auto& topic : request.topics) names.push_back(topic.name);
  EXPECT_THAT(names, ElementsAre("acme__t", "acme__acme__t", "acme____consumer_offsets", "..", ""));
  EXPECT_EQ(request.group_id, "acme__");
  EXPECT_EQ(stored(wire::HeartbeatRequest{.group_id = ""}).group_id, "");
}

TEST_F(TranslationTest, ShortensANameThatIsTooLongWithItsPrefix) {
  const std::string first(INT16_MAX, 'g');
  const std::string second = first.substr(1) + "h";
  const auto keys = stored(wire::FindCoordinatorRequest{.coordinator_keys = {first, second, first}}).coordinator_keys;
  EXPECT_EQ(keys[0].size(), first.size());
  EXPECT_TRUE(session_.tenant->owns(keys[0]) && keys[0] != keys[1] && keys[0] == keys[2]);
  EXPECT_TRUE(shown(wire::FindCoordinatorResponse{.coordinators = {{.key = keys[1]}}}).coordinators.at(0).key ==
              second);

  const std::string listed(session_.tenant->to_client(keys[0]));
  EXPECT_TRUE(stored(wire::HeartbeatRequest{.group_id = listed}).group_id == "acme__" + listed);
}

TEST_F(TranslationTest, RemovesForeignTopicsAndHidesTheCluster) {
  wire::MetadataResponse response{.cluster_id = "real", .controller_id = kSecondNodeId};
  response.brokers = {{.node_id = 99, .host = "new"}, {.node_id = kFirstNodeId, .host = "h", .rack = "r"}};
  response.topics = {
      {.name = "t"}, {.name = "acme__t", .topic_id = kStoredId}, {.name = "acme-2__t"}, {.name = "acme_aes_t"}};
  response.topics[1].partitions = {{.leader_id = 99, .replica_nodes = {kSecondNodeId, 99, kFirstNodeId}}};
  response = shown(response);

  EXPECT_EQ(response.cluster_id, session_.tenant->cluster_id());
  EXPECT_EQ(response.controller_id, 2);
  ASSERT_EQ(response.brokers.size(), 1u);
  EXPECT_EQ(response.brokers[0].node_id, 1);
  EXPECT_EQ(response.brokers[0].rack, std::nullopt);
  ASSERT_EQ(response.topics.size(), 1u);
  EXPECT_EQ(response.topics[0].name, "t");
  EXPECT_EQ(response.topics[0].partitions[0].leader_id, -1);
  EXPECT_THAT(response.topics[0].partitions[0].replica_nodes, ElementsAre(2, 1));

  const Uuid client_id = response.topics[0].topic_id;
  EXPECT_NE(client_id, kStoredId);
  wire::MetadataRequest by_id{.topics = {{{.topic_id = client_id}, {.topic_id = kStoredId}}}};
  by_id = stored(by_id);
  EXPECT_EQ(by_id.topics->at(0).topic_id, kStoredId);
  EXPECT_NE(by_id.topics->at(1).topic_id, kStoredId);
}

TEST_F(TranslationTest, ShowsTheTenantsHostsAndOptionallyRacks) {
  session_.tenant = make_tenant("acme", {{"advertised.host", "b{node}.acme.test"}, {"show.racks", "true"}});
  wire::FetchResponse response;
  response.node_endpoints = {{.node_id = kSecondNodeId, .host = "real", .rack = "r"}, {.node_id = 99, .host = "real"}};
  response = shown(response);
  ASSERT_EQ(response.node_endpoints.size(), 1u);
  EXPECT_EQ(response.node_endpoints[0].host, "b2.acme.test");
  EXPECT_EQ(response.node_endpoints[0].rack, "r");
}

TEST_F(TranslationTest, KeepsTheKeyButNotTheHostOfACoordinatorWithoutANumber) {
  const auto response =
      shown(wire::FindCoordinatorResponse{.coordinators = {{.key = "acme__g", .node_id = 99, .host = "real"}}});
  ASSERT_EQ(response.coordinators.size(), 1u);
  EXPECT_EQ(response.coordinators[0].key, "g");
  EXPECT_EQ(response.coordinators[0].node_id, -1);
  EXPECT_EQ(response.coordinators[0].host, "");
}

TEST_F(TranslationTest, ReachesNodesOnlyByTheirNumbers) {
  constexpr std::int8_t kBroker = 4;
  constexpr std::string_view kArabicSeven = "\xd9\xa7";
  const std::vector<std::string_view> names{"2", "7", kArabicSeven, ""};
  wire::DescribeConfigsRequest request;
  for (const auto name : names) request.resources.push_back({.resource_type = kBroker, .resource_name = name});
  request = stored(request);
  EXPECT_EQ(request.resources[0].resource_name, "7");
  EXPECT_EQ(request.resources[1].resource_name, std::to_string(TranslationState::stand_in_for(0)));
  EXPECT_TRUE(session_.tenant->owns(request.resources[2].resource_name));

  wire::DescribeConfigsResponse response;
  for (const auto& one : request.resources)
    response.results.push_back({.resource_type = kBroker, .resource_name = one.resource_name});
  response = shown(response);
  ASSERT_EQ(response.results.size(), names.size());
  for (std::size_t i = 0; i < names.size(); ++i) EXPECT_EQ(response.results[i].resource_name, names[i]);
}

TEST_F(TranslationTest, HidesNamesAndNodesInConfigurationValues) {
  wire::DescribeConfigsResponse response{.results = {{.resource_type = 2, .resource_name = "acme__t"}}};
  response.results[0].configs = {{.name = kDeadLetterTopicKey, .value = "acme__dead"},
                                 {.name = kDeadLetterTopicKey, .value = "other__dead"},
                                 {.name = "leader.replication.throttled.replicas", .value = "0:7"}};
  const auto configs = shown(response).results.at(0).configs;
  EXPECT_EQ(configs[0].value, "dead");
  EXPECT_EQ(configs[1].value, "");
  EXPECT_EQ(configs[2].value, "");
}

TEST_F(TranslationTest, ContinuesOnlyTheRecentFetchSessionsOfItsConnection) {
  EXPECT_EQ(stored(wire::FetchRequest{.session_id = 100}).session_id, 0);
  for (std::size_t i = 0; i <= TenantSession::kFetchSessionsMax; ++i)
    shown(wire::FetchResponse{.session_id = 100 + static_cast<std::int32_t>(i)});
  EXPECT_EQ(stored(wire::FetchRequest{.session_id = 100}).session_id, 0);
  EXPECT_EQ(stored(wire::FetchRequest{.session_id = 101}).session_id, 101);
}

TEST_F(TranslationTest, KeepsPagesWithinThePrefix) {
  EXPECT_EQ(stored(wire::DescribeTopicPartitionsRequest{}).cursor->topic_name, "acme__");
  EXPECT_EQ(stored(wire::DescribeTopicPartitionsRequest{.cursor = {{.topic_name = "."}}}).cursor->topic_name, "acme__");
  EXPECT_EQ(stored(wire::DescribeTopicPartitionsRequest{.cursor = {{.topic_name = "t"}}}).cursor->topic_name,
            "acme__t");
  EXPECT_FALSE(shown(wire::DescribeTopicPartitionsResponse{.next_cursor = {{.topic_name = "other__t"}}}).next_cursor);
}

TEST_F(TranslationTest, PrefixesAnAssignmentUnlessTheRequestNamesAnotherProtocol) {
  constexpr auto kOfClient = "\0\0\0\0\0\1\0\1t\0\0\0\0\xff\xff\xff\xff"sv;
  constexpr auto kStored = "\0\0\0\0\0\1\0\7acme__t\0\0\0\0\xff\xff\xff\xff"sv;
  wire::SyncGroupRequest sync{.group_id = "g", .assignments = {{.assignment = as_bytes(kOfClient)}}};
  stored(wire::JoinGroupRequest{.group_id = "g", .protocol_type = "connect"});

  EXPECT_EQ(as_text(stored(sync, 4).assignments[0].assignment), kStored);
  EXPECT_EQ(as_text(shown(wire::SyncGroupResponse{.assignment = as_bytes(kStored)}).assignment), kOfClient);
  sync.protocol_type = "connect";
  EXPECT_EQ(as_text(stored(sync, 5).assignments[0].assignment), kOfClient);
}

TEST_F(TranslationTest, MakesPatternsBeyondTheLimitInvalid) {
  wire::StreamsGroupHeartbeatRequest request{.group_id = "g",
                                             .topology = {{.subtopologies = {{.subtopology_id = "0"}}}}};
  request.topology->subtopologies[0].source_topic_regex.assign(TranslationState::kRememberedMax + 1, "t.*");
  const auto patterns = stored(request).topology->subtopologies[0].source_topic_regex;
  EXPECT_EQ(patterns[TranslationState::kRememberedMax - 1], "acme__(?:t.*)");
  EXPECT_EQ(patterns.back(), "acme__(?:");
}

TEST_F(TranslationTest, CoversNoApiWithPrincipalsOrDirectories) {
  using enum wire::ApiKey;
  for (const auto api : {PRODUCE, JOIN_GROUP, STREAMS_GROUP_HEARTBEAT}) EXPECT_TRUE(is_translatable(api));
  for (const auto api : {CREATE_ACLS, DESCRIBE_LOG_DIRS, ENVELOPE, wire::ApiKey{999}})
    EXPECT_FALSE(is_translatable(api));
}

TEST_F(TranslationTest, LetsNothingForeignPassInAnyMessage) {
  constexpr int kSamples = 20;
  const std::uint64_t seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  wire::SampleMessages samples(seed);
  for (const wire::MessageTable* table : wire::all_messages()) {
    const bool is_of_api = table->type == wire::MessageType::request || table->type == wire::MessageType::response;
    if (!is_of_api || !is_translatable(static_cast<wire::ApiKey>(table->api_key))) continue;
    for (std::int16_t version = table->versions.min; version <= table->versions.max; ++version) {
      for (int i = 0; i < kSamples; ++i) {
        wire::JsonStorage storage;
        wire::AnyMessage message(*table);
        samples.fill(*table, version, storage, message.get());
        ASSERT_THAT(foreign_values_after_translation(message, version), IsEmpty());
      }
    }
  }
}

}  // namespace
}  // namespace muir::server
