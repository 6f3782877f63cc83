// test compat/large-requests tier=deep seconds=600 cpus=1: {broker} run --set muir.shards=1 --set
//   message.max.bytes=200000000 --set socket.request.max.bytes=200000000 --set
//   muir.queued.principal.request.max.bytes=400000000 --set muir.decoded.request.max.bytes=300000000 --set
//   authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --set super.users=User:ANONYMOUS --
//   {build}/large_requests_test

// Sends each API its largest usual request while another client produces small records.  Prints how long that client
// waited, and how much processor time the broker's shard spent meanwhile.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "compat-tests/clients/every_version.h"
#include "compat-tests/clients/raw_transaction.h"
#include "compat-tests/protocol/fairness/bystander.h"
#include "wire/record/batch_builder.h"
#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/alter_replica_log_dirs_request.h"
#include "wire/schema/alter_replica_log_dirs_response.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"
#include "wire/schema/describe_client_quotas_request.h"
#include "wire/schema/describe_client_quotas_response.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_groups_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"
#include "wire/schema/describe_topic_partitions_request.h"
#include "wire/schema/describe_topic_partitions_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"
#include "wire/schema/list_config_resources_request.h"
#include "wire/schema/list_config_resources_response.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_delete_request.h"
#include "wire/schema/offset_delete_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::compat {
namespace {

// What is above it is marked in the output.  Times depend on the machine, so they do not fail the test.
constexpr double kShardMsMax = 20;
constexpr std::size_t kTopics = 10'000;
constexpr std::size_t kTopicsAtOnce = 1'000;
constexpr std::size_t kTopicsAtOnceInSetUp = 250;
constexpr std::size_t kGroups = 2'000;
constexpr std::int8_t kTopicType = 2;
const std::string kQuietTopic = "quiet";

std::vector<std::string> names(std::string_view prefix, std::size_t count) {
  std::vector<std::string> names;
  names.reserve(count);
  for (std::size_t i = 0; i < count; ++i) names.push_back(fmt::format("{}-{:05}", prefix, i));
  return names;
}

wire::CreateTopicsRequest create_topics(const std::vector<std::string>& names, std::size_t begin, std::size_t end) {
  wire::CreateTopicsRequest request;
  request.timeout_ms = 30'000;
  for (std::size_t i = begin; i < end; ++i) {
    auto& topic = request.topics.emplace_back();
    topic.name = names[i];
    topic.num_partitions = 1;
    topic.replication_factor = 1;
  }
  return request;
}

struct LargeRequests : ::testing::Test {
  static inline const std::vector<std::string> topics = names("many", kTopics);

  // Topics that all tests use, and none changes.
  static void SetUpTestSuite() {
    RawConnection connection;
    wire::CreateTopicsResponse created;
    connection.exchange(7, create_topics({kQuietTopic}, 0, 1), created);
    wait_until_led(connection, kQuietTopic);
    for (std::size_t i = 0; i < kTopics; i += kTopicsAtOnceInSetUp) {
      connection.exchange(7, create_topics(topics, i, i + kTopicsAtOnceInSetUp), created);
      ASSERT_EQ(created.topics.size(), kTopicsAtOnceInSetUp);
      for (const auto& topic : created.topics) ASSERT_EQ(topic.error_code, ErrorCode::NONE) << topic.name;
    }
    wait_until_led(connection, topics.back());
  }

  static void wait_until_led(RawConnection& connection, std::string_view topic) {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.push_back({.name = topic, .partitions = {{.timestamp = -1}}});
    wire::ListOffsetsResponse response;
    for (int tries = 0; tries < 600; ++tries, ::usleep(50'000)) {
      connection.exchange(7, request, response);
      if (response.topics.at(0).partitions.at(0).error_code == ErrorCode::NONE) return;
    }
    FAIL() << topic << " is not led";
  }

  template <class Response, class Request>
  static Response measure(RawConnection& connection, std::int16_t version, const Request& request) {
    Bystander bystander(kQuietTopic);
    Response response;
    const auto began = std::chrono::steady_clock::now();
    connection.exchange(version, request, response);
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
    const Waits waits = bystander.end();
    fmt::print(
        "{} took {:.0f} ms; {} small produces waited {:.1f} ms in the median, {:.1f} in 99 of 100, {:.1f} at most; "
        "the shard worked {:.1f} ms at most during one{}\n",
        Request::kName, took.count(), waits.ms.size(), waits.share(0.5), waits.share(0.99), waits.share(1),
        waits.shard_ms_max, waits.shard_ms_max > kShardMsMax ? fmt::format(", above {} ms", kShardMsMax) : "");
    std::fflush(stdout);
    return response;
  }
  template <class Response, class Request>
  Response measure(std::int16_t version, const Request& request) {
    return measure<Response>(connection, version, request);
  }

  // Commits offset 5 of so many topics for a group.
  static wire::OffsetCommitRequest commit(std::string_view group, std::size_t count) {
    wire::OffsetCommitRequest request;
    request.group_id = group;
    for (std::size_t i = 0; i < count; ++i)
      request.topics.push_back({.name = topics[i], .partitions = {{.committed_offset = 5}}});
    return request;
  }

  // Until the groups' coordinator is there.
  void commit_first(std::string_view group) {
    wire::FindCoordinatorRequest find;
    find.coordinator_keys = {group};
    wire::FindCoordinatorResponse found;
    wire::OffsetCommitResponse committed;
    for (int tries = 0; tries < 600; ++tries, ::usleep(50'000)) {
      connection.exchange(4, find, found);
      if (found.coordinators.at(0).error_code != ErrorCode::NONE) continue;
      connection.exchange(8, commit(group, 1), committed);
      if (committed.topics.at(0).partitions.at(0).error_code == ErrorCode::NONE) return;
    }
    FAIL() << "no coordinator for " << group;
  }

  RawConnection connection;
};

OwnedBytes batch_of(std::size_t value_bytes) {
  const std::string value(value_bytes, 'v');
  wire::BatchBuilder builder({});
  EXPECT_TRUE(builder.append({.timestamp = std::time(nullptr) * 1000, .value = as_bytes(value)}));
  return *builder.build();
}

TEST_F(LargeRequests, ProduceAndFetchOfManyPartitions) {
  const OwnedBytes batch = batch_of(5);
  wire::ProduceRequest produce;
  produce.acks = -1;
  produce.timeout_ms = 30'000;
  wire::FetchRequest fetch;
  fetch.max_wait_ms = 100;
  fetch.min_bytes = 1;
  fetch.session_epoch = 0;
  for (const std::string& topic : topics) {
    produce.topic_data.push_back({.name = topic, .partition_data = {{.records = wire::Records::of(batch)}}});
    fetch.topics.push_back({.topic = topic, .partitions = {{.partition_max_bytes = 1 << 20}}});
  }
  const auto produced = measure<wire::ProduceResponse>(9, produce);
  ASSERT_EQ(produced.responses.size(), kTopics);
  EXPECT_EQ(produced.responses.back().partition_responses.at(0).error_code, ErrorCode::NONE);
  const auto fetched = measure<wire::FetchResponse>(11, fetch);
  ASSERT_EQ(fetched.responses.size(), kTopics);
  EXPECT_EQ(fetched.responses.back().partitions.at(0).error_code, ErrorCode::NONE);
  EXPECT_GT(fetched.responses.back().partitions.at(0).records.bytes.size(), 0u);
}

TEST_F(LargeRequests, ProduceOfOneLargeRecord) {
  const OwnedBytes batch = batch_of(100'000'000);
  wire::ProduceRequest produce;
  produce.acks = -1;
  produce.timeout_ms = 30'000;
  produce.topic_data.push_back({.name = topics[0], .partition_data = {{.records = wire::Records::of(batch)}}});
  const auto produced = measure<wire::ProduceResponse>(9, produce);
  EXPECT_EQ(produced.responses.at(0).partition_responses.at(0).error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, OffsetsOfManyPartitions) {
  wire::ListOffsetsRequest list;
  list.replica_id = -1;
  wire::OffsetForLeaderEpochRequest epochs;
  wire::DeleteRecordsRequest remove;
  remove.timeout_ms = 30'000;
  wire::DescribeProducersRequest producers;
  for (const std::string& topic : topics) {
    list.topics.push_back({.name = topic, .partitions = {{.timestamp = 1}}});
    epochs.topics.push_back({.topic = topic, .partitions = {{.leader_epoch = 0}}});
    remove.topics.push_back({.name = topic, .partitions = {{.offset = 0}}});
    producers.topics.push_back({.name = topic, .partition_indexes = {0}});
  }
  const auto listed = measure<wire::ListOffsetsResponse>(7, list);
  ASSERT_EQ(listed.topics.size(), kTopics);
  EXPECT_EQ(listed.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
  const auto ended = measure<wire::OffsetForLeaderEpochResponse>(4, epochs);
  ASSERT_EQ(ended.topics.size(), kTopics);
  EXPECT_EQ(ended.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
  const auto removed = measure<wire::DeleteRecordsResponse>(2, remove);
  ASSERT_EQ(removed.topics.size(), kTopics);
  EXPECT_EQ(removed.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
  const auto described = measure<wire::DescribeProducersResponse>(0, producers);
  ASSERT_EQ(described.topics.size(), kTopics);
  EXPECT_EQ(described.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, DescriptionsOfAllTopics) {
  wire::MetadataRequest metadata;
  metadata.topics.reset();
  metadata.include_topic_authorized_operations = true;
  EXPECT_GE(measure<wire::MetadataResponse>(12, metadata).topics.size(), kTopics);
  wire::DescribeTopicPartitionsRequest pages;
  EXPECT_EQ(measure<wire::DescribeTopicPartitionsResponse>(0, pages).topics.size(), 2000u);
  EXPECT_GE(measure<wire::ListConfigResourcesResponse>(1, wire::ListConfigResourcesRequest{}).config_resources.size(),
            kTopics);
  wire::DescribeLogDirsRequest directories;
  directories.topics.reset();
  EXPECT_GE(measure<wire::DescribeLogDirsResponse>(4, directories).results.at(0).topics.size(), kTopics);
}

TEST_F(LargeRequests, SettingsOfManyTopics) {
  wire::DescribeConfigsRequest describe;
  describe.include_synonyms = true;
  wire::IncrementalAlterConfigsRequest change;
  wire::AlterConfigsRequest replace;
  const std::vector<std::string> values = names("1", kTopics);
  for (std::size_t i = 0; i < kTopics; ++i) {
    describe.resources.push_back({.resource_type = kTopicType, .resource_name = topics[i]});
    describe.resources.back().configuration_keys.reset();
    change.resources.push_back({.resource_type = kTopicType,
                                .resource_name = topics[i],
                                .configs = {{.name = "retention.ms", .value = std::string_view(values[i]).substr(2)}}});
    replace.resources.push_back({.resource_type = kTopicType, .resource_name = topics[i]});
  }
  const auto plain = measure<wire::DescribeConfigsResponse>(1, describe);
  ASSERT_EQ(plain.results.size(), kTopics);
  EXPECT_GT(plain.results.back().configs.size(), 30u);
  const auto changed = measure<wire::IncrementalAlterConfigsResponse>(1, change);
  ASSERT_EQ(changed.responses.size(), kTopics);
  EXPECT_EQ(changed.responses.back().error_code, ErrorCode::NONE);
  const auto described = measure<wire::DescribeConfigsResponse>(4, describe);
  ASSERT_EQ(described.results.size(), kTopics);
  const auto replaced = measure<wire::AlterConfigsResponse>(2, replace);
  ASSERT_EQ(replaced.responses.size(), kTopics);
  EXPECT_EQ(replaced.responses.back().error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, OffsetsOfOneGroup) {
  commit_first("reader");
  const auto committed = measure<wire::OffsetCommitResponse>(8, commit("reader", kTopics));
  ASSERT_EQ(committed.topics.size(), kTopics);
  EXPECT_EQ(committed.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
  wire::OffsetFetchRequest fetch;
  auto& group = fetch.groups.emplace_back();
  group.group_id = "reader";
  for (const std::string& topic : topics) group.topics->push_back({.name = topic, .partition_indexes = {0}});
  const auto fetched = measure<wire::OffsetFetchResponse>(8, fetch);
  ASSERT_EQ(fetched.groups.at(0).topics.size(), kTopics);
  EXPECT_EQ(fetched.groups.at(0).topics.back().partitions.at(0).committed_offset, 5);
  wire::OffsetDeleteRequest forget;
  forget.group_id = "reader";
  for (const std::string& topic : topics) forget.topics.push_back({.name = topic, .partitions = {{}}});
  const auto forgotten = measure<wire::OffsetDeleteResponse>(0, forget);
  ASSERT_EQ(forgotten.topics.size(), kTopics);
  EXPECT_EQ(forgotten.topics.back().partitions.at(0).error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, OneTransactionOfManyPartitions) {
  RawTransaction transaction(connection, "large");
  ASSERT_EQ(transaction.init(), ErrorCode::NONE);
  wire::AddPartitionsToTxnRequest add;
  add.v3_and_below_transactional_id = transaction.id;
  add.v3_and_below_producer_id = transaction.producer_id;
  add.v3_and_below_producer_epoch = transaction.epoch;
  for (const std::string& topic : topics) add.v3_and_below_topics.push_back({.name = topic, .partitions = {0}});
  const auto added = measure<wire::AddPartitionsToTxnResponse>(3, add).results_by_topic_v3_and_below;
  ASSERT_EQ(added.size(), kTopics);
  EXPECT_EQ(added.back().results_by_partition.at(0).partition_error_code, ErrorCode::NONE);

  wire::DescribeTransactionsRequest describe;
  describe.transactional_ids.assign(100, transaction.id);
  const auto described = measure<wire::DescribeTransactionsResponse>(0, describe).transaction_states;
  ASSERT_EQ(described.size(), 100U);
  EXPECT_EQ(described.front().topics.size(), kTopics);
  if (std::string_view(std::getenv("BROKER_KIND")) == "muir") {
    EXPECT_EQ(described.back().error_code, ErrorCode::INVALID_REQUEST) << "the response has a limit";
  }

  const auto abort = transaction.identified<wire::EndTxnRequest>();
  EXPECT_EQ(measure<wire::EndTxnResponse>(3, abort).error_code, ErrorCode::NONE);
  EXPECT_EQ(transaction.describe().transaction_state, "CompleteAbort");
}

TEST_F(LargeRequests, ManyGroups) {
  const std::vector<std::string> groups = names("group", kGroups);
  const std::vector<std::string_view> all(groups.begin(), groups.end());
  commit_first(groups[0]);
  wire::OffsetCommitResponse committed;
  for (const std::string& group : groups) connection.exchange(8, commit(group, 1), committed);
  wire::FindCoordinatorRequest find;
  find.coordinator_keys = all;
  EXPECT_EQ(measure<wire::FindCoordinatorResponse>(4, find).coordinators.size(), kGroups);
  EXPECT_GE(measure<wire::ListGroupsResponse>(4, wire::ListGroupsRequest{}).groups.size(), kGroups);
  wire::DescribeGroupsRequest describe;
  describe.groups = all;
  describe.include_authorized_operations = true;
  EXPECT_EQ(measure<wire::DescribeGroupsResponse>(5, describe).groups.size(), kGroups);
  wire::DeleteGroupsRequest remove;
  remove.groups_names = all;
  const auto removed = measure<wire::DeleteGroupsResponse>(2, remove);
  ASSERT_EQ(removed.results.size(), kGroups);
  EXPECT_EQ(removed.results.back().error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, ManyAcls) {
  constexpr std::int8_t kAny = 1, kLiteral = 3, kRead = 3, kAllow = 3;
  constexpr std::size_t kAtOnce = 1'000;
  for (std::size_t i = 0; i < kTopics; i += kAtOnce) {
    wire::CreateAclsRequest create;
    for (std::size_t j = i; j < i + kAtOnce; ++j)
      create.creations.push_back({.resource_type = kTopicType,
                                  .resource_name = topics[j],
                                  .resource_pattern_type = kLiteral,
                                  .principal = "User:alice",
                                  .host = "*",
                                  .operation = kRead,
                                  .permission_type = kAllow});
    EXPECT_EQ(measure<wire::CreateAclsResponse>(3, create).results.back().error_code, ErrorCode::NONE);
  }
  wire::DescribeAclsRequest describe;
  describe.resource_type_filter = kAny;
  describe.pattern_type_filter = kAny;
  describe.operation = describe.permission_type = kAny;
  describe.resource_name_filter = describe.principal_filter = describe.host_filter = std::nullopt;
  EXPECT_EQ(measure<wire::DescribeAclsResponse>(3, describe).resources.size(), kTopics);
  wire::DeleteAclsRequest remove;
  remove.filters.push_back({.resource_type_filter = kAny,
                            .resource_name_filter = std::nullopt,
                            .pattern_type_filter = kAny,
                            .principal_filter = std::nullopt,
                            .host_filter = std::nullopt,
                            .operation = kAny,
                            .permission_type = kAny});
  EXPECT_EQ(measure<wire::DeleteAclsResponse>(3, remove).filter_results.at(0).matching_acls.size(), kTopics);
}

TEST_F(LargeRequests, ManyQuotas) {
  const std::vector<std::string> users = names("user", kTopics);
  wire::AlterClientQuotasRequest change;
  for (const std::string& user : users)
    change.entries.push_back({.entity = {{.entity_type = "user", .entity_name = user}},
                              .ops = {{.key = "producer_byte_rate", .value = 1e9}}});
  EXPECT_EQ(measure<wire::AlterClientQuotasResponse>(1, change).entries.back().error_code, ErrorCode::NONE);
  EXPECT_EQ(measure<wire::DescribeClientQuotasResponse>(1, wire::DescribeClientQuotasRequest{}).entries->size(),
            kTopics);
  change.entries.resize(1);
  EXPECT_EQ(measure<wire::AlterClientQuotasResponse>(1, change).entries.back().error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, ManyUsers) {
  const std::vector<std::string> users = names("user", kTopics);
  const std::string secret(32, 's');
  wire::AlterUserScramCredentialsRequest change;
  for (const std::string& user : users)
    change.upsertions.push_back({.name = user,
                                 .mechanism = 1,
                                 .iterations = 4096,
                                 .salt = as_bytes(secret),
                                 .salted_password = as_bytes(secret)});
  EXPECT_EQ(measure<wire::AlterUserScramCredentialsResponse>(0, change).results.back().error_code, ErrorCode::NONE);
  wire::DescribeUserScramCredentialsRequest all;
  all.users.reset();
  EXPECT_EQ(measure<wire::DescribeUserScramCredentialsResponse>(0, all).results.size(), kTopics);
}

TEST_F(LargeRequests, ReplicasOfManyPartitions) {
  const std::string directory = std::getenv("MUIR_DATA");
  wire::AlterReplicaLogDirsRequest move;
  move.dirs.push_back({.path = directory});
  wire::ElectLeadersRequest elect;
  elect.timeout_ms = 30'000;
  wire::AlterPartitionReassignmentsRequest reassign;
  for (const std::string& topic : topics) {
    move.dirs[0].topics.push_back({.name = topic, .partitions = {0}});
    elect.topic_partitions->push_back({.topic = topic, .partitions = {0}});
    reassign.topics.push_back({.name = topic, .partitions = {{.replicas = std::vector<std::int32_t>{1}}}});
  }
  const auto moved = measure<wire::AlterReplicaLogDirsResponse>(2, move);
  ASSERT_EQ(moved.results.size(), kTopics);
  EXPECT_EQ(moved.results.back().partitions.at(0).error_code, ErrorCode::NONE);
  EXPECT_EQ(measure<wire::ElectLeadersResponse>(2, elect).replica_election_results.size(), kTopics);
  EXPECT_EQ(measure<wire::AlterPartitionReassignmentsResponse>(0, reassign).responses.size(), kTopics);
  wire::ListPartitionReassignmentsRequest ongoing;
  ongoing.topics.reset();
  EXPECT_EQ(measure<wire::ListPartitionReassignmentsResponse>(0, ongoing).error_code, ErrorCode::NONE);
}

TEST_F(LargeRequests, CreationGrowthAndDeletionOfManyTopics) {
  const std::vector<std::string> doomed = names("doomed", kTopicsAtOnce);
  const auto created = measure<wire::CreateTopicsResponse>(7, create_topics(doomed, 0, doomed.size()));
  ASSERT_EQ(created.topics.size(), doomed.size());
  EXPECT_EQ(created.topics.back().error_code, ErrorCode::NONE);
  wire::CreatePartitionsRequest grow;
  grow.timeout_ms = 30'000;
  wire::DeleteTopicsRequest remove;
  remove.timeout_ms = 30'000;
  for (const std::string& topic : doomed) {
    grow.topics.push_back({.name = topic, .count = 2, .assignments = std::nullopt});
    remove.topic_names.push_back(topic);
  }
  EXPECT_EQ(measure<wire::CreatePartitionsResponse>(3, grow).results.back().error_code, ErrorCode::NONE);
  EXPECT_EQ(measure<wire::DeleteTopicsResponse>(5, remove).responses.back().error_code, ErrorCode::NONE);
}

}  // namespace
}  // namespace muir::compat
