// Admin requests that are invalid, only validate or only list.  None of them may change anything.

#include <algorithm>
#include <thread>

#include "compat-tests/faults/simulation/workloads/admin_setting.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"

namespace muir::simulation {
namespace {

class RejectedRequestsWorkload final : public Workload {
 public:
  RejectedRequestsWorkload(const WorkloadContext& context, Random random)
      : context_(context), client_(context.brokers, random) {}

  void prepare() override { client_.create_topic(kKept, 1, {{"retention.ms", std::to_string(kRetentionMs)}}); }

  void run() override {
    while (!context_.is_stopping) send_all();
  }

  std::string verify() override {
    is_healed_ = true;
    send_all();
    client_.insist("end all reassignments", [this] { return count_reassigned_topics() == 0; });
    for (const server::NodeAddress& address : context_.brokers) {
      Connection broker(address);
      expect_eventually("rejected request has an effect", [&] { return find_effect(broker); });
    }
    return fmt::format("responses={}", responses_);
  }

 private:
  using enum wire::ErrorCode;

  static constexpr const char* kKept = "kept-as-it-is";
  static constexpr const char* kAbsent = "never-created";
  static constexpr std::int64_t kRetentionMs = 123'456'789;
  static constexpr std::int32_t kUnknownBroker = 99;

  static ErrorCode error_of(const wire::CreateTopicsResponse& response) {
    return sole_result(response.topics).error_code;
  }
  static ErrorCode error_of(const wire::CreatePartitionsResponse& response) {
    return sole_result(response.results).error_code;
  }
  static ErrorCode error_of(const wire::AlterConfigsResponse& response) {
    return sole_result(response.responses).error_code;
  }
  static ErrorCode error_of(const wire::UpdateFeaturesResponse& response) { return response.error_code; }
  static ErrorCode error_of(const wire::AlterPartitionReassignmentsResponse& response) {
    if (response.error_code != NONE) return response.error_code;
    return sole_result(sole_result(response.responses).partitions).error_code;
  }
  static ErrorCode error_of(const wire::ElectLeadersResponse& response) {
    if (response.error_code != NONE) return response.error_code;
    return sole_result(sole_result(response.replica_election_results).partition_result).error_code;
  }

  // A valid request may get `while_degraded` while brokers are fenced or controllers have not registered.
  template <class Response, class Request>
  void expect(ErrorCode expected, const Request& request, ErrorCode while_degraded = kResponseMissing) {
    expect_result(expected, while_degraded, [&] {
      const auto response = client_.any_broker().call<Response>(request, Request::kVersions.max);
      return response ? error_of(*response) : kResponseMissing;
    });
  }

  void expect_result(ErrorCode expected, ErrorCode while_degraded, const std::function<ErrorCode()>& send) {
    const std::string title =
        fmt::format("request {} of the list, which expects {}", ++position_, wire::name(expected));
    const auto attempt = [&] {
      const ErrorCode error = send();
      if (error == expected) ++responses_;
      if (error != expected && judge_error(client_, title, error, {while_degraded}))
        violation("invalid request is accepted", title);
      return error == expected;
    };
    if (is_healed_) {
      client_.insist(title, attempt);
    } else if (!context_.is_stopping) {
      attempt();
      std::this_thread::sleep_for(client_.random().between(10ms, 200ms));
    }
  }

  void send_all() {
    position_ = 0;
    create_topics();
    create_partitions();
    alter_configs();
    move_partitions();
    update_features();
    count_reassigned_topics();
  }

  void create_topics() {
    const auto create = [this](ErrorCode expected, const wire::CreateTopicsRequest::CreatableTopic& topic) {
      const wire::CreateTopicsRequest request{.topics = {topic}, .validate_only = expected == NONE};
      expect<wire::CreateTopicsResponse>(expected, request, INVALID_REPLICA_ASSIGNMENT);
    };
    create(NONE, {kAbsent, -1, -1, {{0, {1, 2, 3}}, {1, {3, 2, 1}}}});
    create(TOPIC_ALREADY_EXISTS, {kKept, 2, 3});
    create(INVALID_PARTITIONS, {kAbsent, 0, 3});
    create(INVALID_REPLICATION_FACTOR, {kAbsent, 1, 0});
    create(INVALID_REPLICATION_FACTOR, {kAbsent, 1, 9});
    create(INVALID_REQUEST, {"__cluster_metadata", 1, 3});
    create(INVALID_REQUEST, {kAbsent, -1, 3, {{0, {1, 2, 3}}}});
    create(INVALID_REQUEST, {kAbsent, 1, -1, {{0, {1, 2, 3}}}});
    create(INVALID_REPLICA_ASSIGNMENT, {kAbsent, -1, -1, {{0, {1, 2, 3}}, {0, {1, 2, 3}}}});
    create(INVALID_REPLICA_ASSIGNMENT, {kAbsent, -1, -1, {{0, {1, 2, 3}}, {1, {1, 2}}}});
    create(INVALID_REPLICA_ASSIGNMENT, {kAbsent, -1, -1, {{1, {1, 2, 3}}}});
    create(POLICY_VIOLATION, {kAbsent, 1'000'000, 3});
  }

  void create_partitions() {
    using Assignments = std::vector<wire::CreatePartitionsRequest::CreatePartitionsAssignment>;
    const auto grow = [this](ErrorCode expected, std::int32_t count, const std::vector<std::int32_t>& brokers) {
      const wire::CreatePartitionsRequest request{.topics = {{kKept, count, Assignments{{.broker_ids = brokers}}}},
                                                  .timeout_ms = 2500,
                                                  .validate_only = expected == NONE};
      expect<wire::CreatePartitionsResponse>(expected, request, INVALID_REPLICA_ASSIGNMENT);
    };
    grow(NONE, 2, {1, 2, 3});
    grow(INVALID_PARTITIONS, 1, {1, 2, 3});
    grow(INVALID_REPLICA_ASSIGNMENT, 3, {1, 2, 3});
    grow(INVALID_REPLICA_ASSIGNMENT, 2, {1, 2, kUnknownBroker});
  }

  void alter_configs() {
    constexpr std::int8_t kTopicResource = 2;
    constexpr std::int8_t kBrokerResource = 4;
    const auto alter = [this](ErrorCode expected, const wire::AlterConfigsRequest::AlterConfigsResource& resource) {
      expect<wire::AlterConfigsResponse>(expected, wire::AlterConfigsRequest{{resource}, expected == NONE});
    };
    alter(NONE, {kTopicResource, kKept, {{"segment.ms", "60000"}}});
    alter(INVALID_CONFIG, {kTopicResource, kKept, {{"retention.ms", "soon"}}});
    alter(INVALID_CONFIG, {kTopicResource, kKept, {{"retention.ms", "1"}, {"no.such.key", "1"}}});
    alter(INVALID_REQUEST, {kTopicResource, kKept, {{"retention.ms", "1"}, {"retention.ms", "2"}}});
    alter(INVALID_REQUEST, {kTopicResource, kKept, {{"retention.ms", std::nullopt}}});
    alter(UNKNOWN_TOPIC_OR_PARTITION, {kTopicResource, kAbsent, {{"retention.ms", "1"}}});
    alter(INVALID_REQUEST, {kBrokerResource, "99"});
    alter(INVALID_CONFIG, {kBrokerResource, ""});  // It would remove min.insync.replicas.
  }

  void move_partitions() {
    const auto reassign = [this](ErrorCode expected, std::int32_t partition, const std::vector<std::int32_t>& brokers) {
      const wire::AlterPartitionReassignmentsRequest request{.topics = {{kKept, {{partition, brokers}}}}};
      expect<wire::AlterPartitionReassignmentsResponse>(expected, request);
    };
    reassign(INVALID_REPLICA_ASSIGNMENT, 0, {1, 2, kUnknownBroker});
    reassign(INVALID_REPLICA_ASSIGNMENT, 0, {1, 2, 2});
    reassign(UNKNOWN_TOPIC_OR_PARTITION, 1, {1, 2, 3});
    wire::ElectLeadersRequest election{.election_type = client_.random().one_of<std::int8_t>({0, 1})};
    election.topic_partitions->push_back({client_.random().one_of({kKept, kAbsent}), {1}});
    expect<wire::ElectLeadersResponse>(UNKNOWN_TOPIC_OR_PARTITION, election);
  }

  void update_features() {
    constexpr std::int8_t kDowngrade = 2;
    const auto update = [this](ErrorCode expected, std::string_view feature, std::int16_t level, std::int8_t type = 1) {
      const wire::UpdateFeaturesRequest request{.feature_updates = {{feature, level, false, type}},
                                                .validate_only = expected == NONE};
      expect<wire::UpdateFeaturesResponse>(expected, request, INVALID_UPDATE_VERSION);
    };
    update(NONE, "group.version", 0, kDowngrade);
    update(NONE, "eligible.leader.replicas.version", 1);
    update(INVALID_UPDATE_VERSION, "group.version", 0);
    update(INVALID_UPDATE_VERSION, "group.version", 99);
    update(INVALID_UPDATE_VERSION, "no.such.version", 1);
    update(INVALID_UPDATE_VERSION, "metadata.version", 22, kDowngrade);
  }

  std::optional<std::size_t> count_reassigned_topics() {
    wire::ListPartitionReassignmentsRequest request;
    if (!is_healed_ && client_.random().percent(30)) request.topics.emplace().push_back({kKept, {0}});
    const auto response = client_.any_broker().call<wire::ListPartitionReassignmentsResponse>(request, 0);
    if (!response || !judge_error(client_, "ListPartitionReassignments", response->error_code)) return std::nullopt;
    for (const auto& topic : response->topics) {
      for (const auto& partition : topic.partitions)
        if ((request.topics && topic.name != kKept) || std::ranges::count(partition.replicas, kUnknownBroker) > 0)
          violation("wrong reassignment is listed", fmt::format("{}-{}", topic.name, partition.partition_index));
    }
    return response->topics.size();
  }

  static std::string find_effect(Connection& broker) {
    const std::string& host = broker.address().host;
    const AdminSetting retention{AdminSetting::Kind::topic, kKept, "retention.ms"};
    if (retention.read(broker) != kRetentionMs) return host + " has another retention.ms";
    const auto versions = broker.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{"simulation", "1"}, 4);
    const auto is_kept = [](const auto& one) { return one.name == "group.version" && one.max_version_level == 1; };
    if (!versions || std::ranges::none_of(versions->finalized_features, is_kept))
      return host + " has another group.version";
    const auto metadata = broker.call<wire::MetadataResponse>(wire::MetadataRequest{.topics = std::nullopt}, 12);
    if (!metadata) return host + " does not respond";
    for (const auto& topic : metadata->topics)
      if (topic.name == kAbsent || (topic.name == kKept && topic.partitions.size() != 1))
        return fmt::format("broker={} topic={} partitions={}", host, topic.name.value_or(""), topic.partitions.size());
    return {};
  }

  const WorkloadContext& context_;
  ClusterClient client_;
  bool is_healed_ = false;
  int position_ = 0;
  int responses_ = 0;
};

}  // namespace

WorkloadPtr rejected_requests(const WorkloadContext& context, Random random) {
  return std::make_unique<RejectedRequestsWorkload>(context, random);
}

}  // namespace muir::simulation
