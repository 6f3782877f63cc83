// Consumers wait in fetch sessions, while an operator changes ACLs and leaders, and creates their topics again.
// Records are rare, so that a lost wake-up causes a long wait.

#include <algorithm>
#include <deque>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/workloads/expectations.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/session_consumer.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::simulation {
namespace {

// The checks read the outcome of each change from the brokers, so the operator ignores its responses.
class FetchSessionsWorkload final : public Workload {
 public:
  FetchSessionsWorkload(const WorkloadContext& context, Random random) : context_(context), random_(random) {}

  void configure(Settings& nodes) override {
    nodes["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    nodes["super.users"] = "User:ANONYMOUS";
    nodes["sasl.enabled.mechanisms"] = "PLAIN";
    nodes["listener.name.sasl.plain.sasl.jaas.config"] =
        R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";)";
    nodes.erase("max.incremental.fetch.session.cache.slots");
  }

  void prepare() override {
    operator_.insist("create topics and ACLs", [this] { return !restore(); });
  }

  void run() override {
    RepeatedSteps steps(context_);
    for (Node& node : cluster_.nodes) {
      if (!node.is_broker()) continue;
      for (const std::int16_t version : {version_between(random_, 7, 12), version_between(random_, 13, 18)}) {
        ClusterClient client(context_.sasl_bootstrap, Random(random_.next()), Login{"alice", "secret"});
        SessionConsumer& consumer = consumers_.emplace_back(cluster_, node, history_, std::move(client), version);
        steps.add(consumer.client(), random_.one_of({1ms, 20ms, 400ms}), [&consumer] { return consumer.poll(); });
      }
    }
    steps.add(producer_, random_.one_of({200ms, 800ms, 2000ms}), [this] { return produce(); });
    steps.add(operator_, 3s, [this] {
      if (!restore()) change();
      return true;
    });
  }

  std::string verify() override {
    std::string summary;
    for (const auto& [name, count] : history_.cases) summary += fmt::format("{}={} ", name, count);
    return summary;
  }

 private:
  static constexpr std::int32_t kPartitions = 4;
  static constexpr std::int8_t kTopicResource = 2;
  static constexpr std::int8_t kLiteral = 3;
  static constexpr std::int8_t kRead = 3;
  static constexpr std::int8_t kAllow = 3;
  static constexpr Duration kFollowerStartMax = 3s;  // A follower backs off if it is ahead of its new leader.

  template <class Response, class Request>
  void send(const Request& request) {
    operator_.any_broker().call<Response>(request, Request::kVersions.max);
  }

  // Returns whether a topic or an ACL was missing.
  bool restore() {
    const server::MetadataImagePtr image = cluster_.image;
    bool was_missing = false;
    for (const std::string name : kSessionTopics) {
      const bool has_topic = image->topics.find(server::StoredTopicView{name}) != nullptr;
      const bool has_acl = has_read_acl(*image, name);
      if (!has_topic) operator_.try_create_topic(name, kPartitions);
      if (!has_acl) {
        send<wire::CreateAclsResponse>(
            wire::CreateAclsRequest{.creations = {{kTopicResource, name, kLiteral, "User:alice", "*", kRead, kAllow}}});
      }
      if (has_topic && has_acl) continue;
      note("Restored topic=" + name);
      was_missing = true;
    }
    return was_missing;
  }

  void change() {
    const std::string name = random_.pick(kSessionTopics);
    const std::string_view what = random_.one_of({"acl", "topic", "leaders"});
    note(fmt::format("Changing topic={} what={}", name, what));
    if (what == "leaders") move_leaders(name);
    if (what == "topic") operator_.try_delete_topic(name);
    if (what == "acl") {
      send<wire::DeleteAclsResponse>(wire::DeleteAclsRequest{
          .filters = {{kTopicResource, name, kLiteral, std::nullopt, std::nullopt, kRead, kAllow}}});
    }
    if (random_.percent(25)) restore();  // Some sessions get no request in between.
  }

  void move_leaders(const std::string& name) {
    const server::TopicImage* const topic = cluster_.image->topics.find(server::StoredTopicView{name});
    if (topic == nullptr) return;
    wire::AlterPartitionReassignmentsRequest request{.topics = {{.name = name}}};
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->is_reassigning() || random_.percent(40)) continue;
      std::vector<std::int32_t> replicas;
      for (const NodeId replica : partition->replicas) replicas.push_back(replica.value);
      std::ranges::rotate(replicas, replicas.begin() + 1);
      request.topics.front().partitions.push_back({index.value, std::move(replicas)});
    }
    send<wire::AlterPartitionReassignmentsResponse>(request);
    send<wire::ElectLeadersResponse>(wire::ElectLeadersRequest{.topic_partitions = std::nullopt});
  }

  // Each record has the id of its topic as its value.
  bool produce() {
    const server::MetadataImagePtr image = cluster_.image;
    const PartitionName name{random_.pick(kSessionTopics), random_.between(0, kPartitions - 1)};
    const server::TopicImage* const topic = image->topics.find(server::StoredTopicView{name.topic});
    const auto* const partition = topic != nullptr ? topic->partition(PartitionId{name.index}) : nullptr;
    if (partition == nullptr || !partition->has_leader()) return true;
    const std::string id = topic->id.to_string();
    history_.topic_ids.try_emplace(id, image->last_offset);
    Connection& leader = producer_.connection_to(cluster_.layout.host_of(partition->leader.value), kClientPort);
    const Time began = now();
    const ProduceResult result = produce_to(leader, name, encode_batch({Record{.value = id}}),
                                            {.version = 13, .timeout = 1s, .topic_id = topic->id});
    check_followers(name, {topic->id, PartitionId{name.index}}, partition->partition_epoch, began);
    return check_success_leniently(result.error, "Produce", name.to_string());
  }

  // A record is acknowledged when the waiting fetches of all followers have returned it.
  void check_followers(const PartitionName& name, const TopicPartition& key, std::int32_t partition_epoch, Time began) {
    const Time unchanged_since = first_records_.try_emplace({key, partition_epoch}, began).first->second;
    const auto* const partition = cluster_.image->topics.find(key.first, key.second);
    const bool has_had_fault = cluster_.last_fault >= 0s;
    if (has_had_fault || partition == nullptr || partition->partition_epoch != partition_epoch) return;
    if (began < unchanged_since + kFollowerStartMax) return;
    ++history_.cases["followers"];
    if (now() > began + kFetchDelayMax)
      violation("follower misses news", fmt::format("{}, the record of {:.3f}", name.to_string(), in_seconds(began)));
  }

  const WorkloadContext& context_;
  Cluster& cluster_ = *context_.cluster;
  Random random_;
  ClusterClient operator_{context_.brokers, random_.branch("operator")};
  ClusterClient producer_{context_.brokers, random_.branch("producer")};
  FetchHistory history_;
  std::deque<SessionConsumer> consumers_;
  std::map<std::pair<TopicPartition, std::int32_t>, Time> first_records_;  // By partition epoch.
};

}  // namespace

WorkloadPtr fetch_sessions(const WorkloadContext& context, Random random) {
  return std::make_unique<FetchSessionsWorkload>(context, random);
}

}  // namespace muir::simulation
