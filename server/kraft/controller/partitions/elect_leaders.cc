#include "server/kraft/controller/partitions/elect_leaders.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "server/kraft/controller/partitions/unclean_election.h"
#include "server/kraft/controller/state/record_batch.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The values of election_type.
enum class ElectionType : std::int8_t { preferred = 0, unclean = 1 };

std::optional<wire::PartitionChangeRecord> election_of(const DecideContext& context, const TopicImage& topic,
                                                       PartitionId index, const PartitionRegistration& partition,
                                                       ElectionType election) {
  PartitionChange change(partition, topic.id, index, context.cluster_for(topic, partition));
  if (election == ElectionType::preferred) return change.election(Election::preferred).build();
  return change.unclean_election(UncleanElection(context, topic, index, UncleanElection::Cause::request)).build();
}

bool is_needed(const PartitionRegistration& partition, ElectionType election) {
  return election == ElectionType::preferred ? !partition.has_preferred_leader() : !partition.has_leader();
}

// Returns whether a preferred election would change nothing, because the partition has a working leader and its
// preferred replica is out of sync.  Each step of the balancing passes all of these while a broker is down.
bool awaits_preferred_replica(const DecideContext& context, const PartitionRegistration& partition) {
  if (partition.is_reassigning() || !partition.elr.empty() || !contains(partition.isr, partition.leader)) return false;
  const BrokerRegistration* const leader = context.image().cluster.broker(partition.leader);
  return leader != nullptr && leader->is_active() && leader->has_online_dir(partition.directory_of(partition.leader)) &&
         contains(partition.replicas, partition.leader) && !contains(partition.isr, partition.replicas.front());
}

LogEnds log_ends_wanted_everywhere(const DecideContext& context, UncleanElection::Cause cause) {
  LogEnds wanted;
  const auto add = [&](const TopicImage& topic, PartitionId index, const PartitionRegistration& partition) {
    if (partition.has_leader()) return true;
    if (cause == UncleanElection::Cause::request || context.is_unclean_election_enabled(topic.name))
      UncleanElection(context, topic, index, cause).add_wanted(wanted);
    return true;
  };
  context.state.irregular_partitions.visit_while(context.image().topics, add);
  return wanted;
}

ApiError elect(const DecideContext& context, std::string_view name, std::int32_t index, ElectionType election,
               RecordBatch& records) {
  const auto* topic = context.image().topics.find(StoredTopicView{name});
  if (topic == nullptr) return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, fmt::format("No such topic as {}", name)};
  const auto* partition = topic->partition(PartitionId{index});
  if (partition == nullptr)
    return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, fmt::format("No such partition as {}-{}", name, index)};
  if (!is_needed(*partition, election)) return ApiError::with_default_message(ErrorCode::ELECTION_NOT_NEEDED);
  const auto record = election_of(context, *topic, PartitionId{index}, *partition, election);
  if (!record) {
    return ApiError::with_default_message(election == ElectionType::preferred
                                              ? ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE
                                              : ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE);
  }
  records.add(*record, partition_change_record_version(context.metadata_version()));
  return {};
}

class Answers {
 public:
  explicit Answers(Decision<wire::ElectLeadersResponse>& decision) : decision_(decision) {}

  void topic(std::string_view name) { decision_.response.replica_election_results.emplace_back().topic = name; }
  void partition(std::int32_t index, const ApiError& error) {
    auto& result = decision_.response.replica_election_results.back().partition_result.emplace_back();
    result.partition_id = index;
    result.error_code = error.code;
    result.error_message = decision_.texts.keep(error.message);
  }

 private:
  Decision<wire::ElectLeadersResponse>& decision_;
};

// Every partition of the cluster; those that are as wished already are not mentioned.
void elect_everywhere(const DecideContext& context, ElectionType election,
                      Decision<wire::ElectLeadersResponse>& decision, RecordBatch& records) {
  Answers answers(decision);
  for (const auto& [name, id] : context.image().topics.ids_by_name()) {
    answers.topic(decision.texts.keep(name.name));
    for (const auto& [index, partition] : context.image().topics.find(id)->partitions) {
      const auto error = elect(context, name.name, index.value, election, records);
      if (error.code != ErrorCode::ELECTION_NOT_NEEDED) answers.partition(index.value, error);
    }
  }
}

void fail_all(const wire::ElectLeadersRequest& request, const ApiError& error,
              Decision<wire::ElectLeadersResponse>& decision) {
  decision.response = {};
  decision.response.error_code = error.code;
  if (!request.topic_partitions) return;
  Answers answers(decision);
  for (const auto& topic : *request.topic_partitions) {
    answers.topic(topic.topic);
    for (const auto index : topic.partitions) answers.partition(index, error);
  }
}

}  // namespace

Decision<wire::ElectLeadersResponse> decide_elect_leaders(const DecideContext& context,
                                                          const wire::ElectLeadersRequest& request) {
  Decision<wire::ElectLeadersResponse> decision;
  decision.is_atomic = false;
  if (request.election_type != 0 && request.election_type != 1) {
    const ApiError error(ErrorCode::INVALID_REQUEST, fmt::format("Unknown election type {}", request.election_type));
    fail_all(request, error, decision);
    return decision;
  }
  const auto election = static_cast<ElectionType>(request.election_type);
  decision.reason = "an ElectLeaders request";
  RecordBatch records;
  if (!request.topic_partitions) {
    elect_everywhere(context, election, decision, records);
  } else {
    Answers answers(decision);
    for (const auto& topic : *request.topic_partitions) {
      answers.topic(topic.topic);
      for (const auto index : topic.partitions)
        answers.partition(index, elect(context, topic.topic, index, election, records));
    }
  }
  if (records.problem().failed()) {
    fail_all(request, records.problem(), decision);
    return decision;
  }
  decision.records = records.take();
  return decision;
}

LogEnds log_ends_wanted(const DecideContext& context, const wire::ElectLeadersRequest& request) {
  constexpr auto kCause = UncleanElection::Cause::request;
  if (request.election_type != static_cast<std::int8_t>(ElectionType::unclean)) return {};
  if (!request.topic_partitions) return log_ends_wanted_everywhere(context, kCause);
  LogEnds wanted;
  for (const auto& asked : *request.topic_partitions) {
    const auto* topic = context.image().topics.find(StoredTopicView{asked.topic});
    if (topic == nullptr) continue;
    for (const auto index : asked.partitions)
      UncleanElection(context, *topic, PartitionId{index}, kCause).add_wanted(wanted);
  }
  return wanted;
}

LogEnds log_ends_wanted(const DecideContext& context) {
  return log_ends_wanted_everywhere(context, UncleanElection::Cause::setting);
}

void balance_leaders(const DecideContext& context, RecordBatch& records) {
  const auto balance = [&](const TopicImage& topic, PartitionId index, const PartitionRegistration& partition) {
    if (partition.has_preferred_leader() || awaits_preferred_replica(context, partition)) return true;
    const auto record = election_of(context, topic, index, partition, ElectionType::preferred);
    if (record) records.add(*record, partition_change_record_version(context.metadata_version()));
    return records.size() < kElectionsPerStepMax;
  };
  context.state.irregular_partitions.visit_while(context.image().topics, balance);
}

void elect_unclean_leaders(const DecideContext& context, RecordBatch& records) {
  const auto elect_one = [&](const TopicImage& topic, PartitionId index, const PartitionRegistration& partition) {
    if (partition.has_leader()) return true;
    const auto has_reported = [&](NodeId id) { return context.report_of(id, {topic.id, index}) != nullptr; };
    if (std::ranges::none_of(partition.replicas, has_reported) && !context.is_unclean_election_enabled(topic.name))
      return true;
    PartitionChange change(partition, topic.id, index, context.cluster_for(topic, partition));
    allow_unclean_by_setting(context, topic, index, change);
    const auto record = change.build();
    if (record) records.add(*record, partition_change_record_version(context.metadata_version()));
    return records.size() < kElectionsPerStepMax;
  };
  context.state.irregular_partitions.visit_while(context.image().topics, elect_one);
}

}  // namespace muir::server
