#include "server/kraft/quorum/network/quorum_messages.h"

#include <algorithm>

#include "server/kraft/quorum/log/control_record.h"
#include "wire/codec/error_code.h"

namespace muir::server {
namespace {

using storage::QuorumError;
using wire::ErrorCode;

constexpr std::string_view kMetadataTopic = "__cluster_metadata";

constexpr std::pair<QuorumError, ErrorCode> kErrors[] = {
    {QuorumError::none, ErrorCode::NONE},
    {QuorumError::fenced_leader_epoch, ErrorCode::FENCED_LEADER_EPOCH},
    {QuorumError::unknown_leader_epoch, ErrorCode::UNKNOWN_LEADER_EPOCH},
    {QuorumError::not_leader_or_follower, ErrorCode::NOT_LEADER_OR_FOLLOWER},
    {QuorumError::invalid_request, ErrorCode::INVALID_REQUEST},
    {QuorumError::invalid_voter_key, ErrorCode::INVALID_VOTER_KEY},
    {QuorumError::unsupported_version, ErrorCode::UNSUPPORTED_VERSION},
};

ErrorCode code_of(QuorumError error) {
  return std::ranges::find(kErrors, error, &std::pair<QuorumError, ErrorCode>::first)->second;
}

// An unknown error does not name another leader, like a request that was invalid.
QuorumError error_of(ErrorCode code) {
  const auto* const known = std::ranges::find(kErrors, code, &std::pair<QuorumError, ErrorCode>::second);
  return known == std::end(kErrors) ? QuorumError::invalid_request : known->first;
}

bool names_metadata_log(std::string_view topic) { return topic == kMetadataTopic; }

// Returns the metadata partition of a message, or null if the message names anything else.
template <class Message>
auto* only_partition(Message& message) {
  const bool is_it = message.topics.size() == 1 && names_metadata_log(message.topics[0].topic_name) &&
                     message.topics[0].partitions.size() == 1 && message.topics[0].partitions[0].partition_index == 0;
  return is_it ? &message.topics[0].partitions[0] : nullptr;
}

template <class Message>
auto& add_partition(Message& message) {
  auto& topic = message.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  return topic.partitions.emplace_back();
}

template <class Message>
void add_endpoints(Message& message, const std::vector<storage::Endpoint>& endpoints) {
  for (const storage::Endpoint& endpoint : endpoints) {
    auto& added = message.leader_endpoints.emplace_back();
    added.name = endpoint.listener_name;
    added.host = endpoint.host;
    added.port = endpoint.port;
  }
}

template <class Message>
std::vector<storage::Endpoint> endpoints_in(const Message& message) {
  std::vector<storage::Endpoint> endpoints;
  endpoints.reserve(message.leader_endpoints.size());
  for (const auto& endpoint : message.leader_endpoints)
    endpoints.push_back({std::string(endpoint.name), std::string(endpoint.host), endpoint.port});
  return endpoints;
}

std::optional<NodeId> node_of(std::int32_t id) { return id < 0 ? std::nullopt : std::optional(NodeId{id}); }

// What every response says of the leader.
template <class Response>
storage::LeaderHint hint_in(const Response& response, std::int32_t leader_id, std::int32_t epoch) {
  storage::LeaderHint hint{Epoch{epoch}, node_of(leader_id), {}};
  for (const auto& node : response.node_endpoints) {
    if (node.node_id != leader_id) continue;
    hint.leader_endpoints.push_back({"", std::string(node.host), static_cast<std::uint16_t>(node.port)});
  }
  return hint;
}

template <class Response>
void add_leader(Response& response, const storage::LeaderHint& hint, const std::string& listener) {
  const storage::Endpoint* const endpoint = endpoint_on(hint.leader_endpoints, listener);
  if (endpoint == nullptr || !hint.leader_id) return;
  auto& node = response.node_endpoints.emplace_back();
  node.node_id = hint.leader_id->value;
  node.host = endpoint->host;
  node.port = endpoint->port;
}

// Reads what the responses to Vote, BeginQuorumEpoch and EndQuorumEpoch have in common.
template <class Result, class Response>
Result read_common(const Response& response) {
  Result result;
  const auto* const partition = only_partition(response);
  if (response.error_code != ErrorCode::NONE) {
    result.error = error_of(response.error_code);
  } else if (partition == nullptr) {
    result.error = QuorumError::invalid_request;
  } else {
    result.error = error_of(partition->error_code);
    result.leader = hint_in(response, partition->leader_id, partition->leader_epoch);
  }
  return result;
}

template <class Response, class Result>
Response common_response(const Result& result, const std::string& listener) {
  Response response;
  auto& partition = add_partition(response);
  partition.error_code = code_of(result.error);
  partition.leader_id = result.leader.leader_id.value_or(kNoNode).value;
  partition.leader_epoch = result.leader.epoch.value;
  add_leader(response, result.leader, listener);
  return response;
}

}  // namespace

const storage::Endpoint* endpoint_on(const std::vector<storage::Endpoint>& endpoints, const std::string& listener) {
  if (endpoints.empty()) return nullptr;
  const auto found = std::ranges::find(endpoints, listener, &storage::Endpoint::listener_name);
  return found == endpoints.end() ? &endpoints.front() : &*found;
}

std::optional<storage::VoteRequest> read_request(const wire::VoteRequest& request) {
  const auto* const partition = only_partition(request);
  if (partition == nullptr) return std::nullopt;
  storage::VoteRequest read{.candidate = {NodeId{partition->replica_id}, partition->replica_directory_id},
                            .epoch = Epoch{partition->replica_epoch},
                            .log_end = {Offset{partition->last_offset}, Epoch{partition->last_offset_epoch}},
                            .voter = std::nullopt,
                            .pre_vote = partition->pre_vote};
  if (request.voter_id >= 0) read.voter = storage::ReplicaKey{NodeId{request.voter_id}, partition->voter_directory_id};
  return read;
}

std::optional<storage::BeginQuorumEpochRequest> read_request(const wire::BeginQuorumEpochRequest& request) {
  const auto* const partition = only_partition(request);
  if (partition == nullptr) return std::nullopt;
  storage::BeginQuorumEpochRequest read{NodeId{partition->leader_id}, Epoch{partition->leader_epoch},
                                        endpoints_in(request), std::nullopt};
  if (request.voter_id >= 0) read.voter = storage::ReplicaKey{NodeId{request.voter_id}, partition->voter_directory_id};
  return read;
}

std::optional<storage::EndQuorumEpochRequest> read_request(const wire::EndQuorumEpochRequest& request) {
  const auto* const partition = only_partition(request);
  if (partition == nullptr) return std::nullopt;
  storage::EndQuorumEpochRequest read{
      NodeId{partition->leader_id}, Epoch{partition->leader_epoch}, endpoints_in(request), {}};
  for (const auto& candidate : partition->preferred_candidates)
    read.preferred_candidates.push_back({NodeId{candidate.candidate_id}, candidate.candidate_directory_id});
  for (const std::int32_t successor : partition->preferred_successors)
    read.preferred_candidates.push_back({NodeId{successor}, {}});
  return read;
}

std::optional<storage::QuorumFetchRequest> read_request(const wire::FetchRequest& request) {
  if (request.topics.size() != 1 || request.topics[0].partitions.size() != 1) return std::nullopt;
  const auto& topic = request.topics[0];
  const auto& partition = topic.partitions[0];
  const bool is_it = topic.topic_id == kMetadataTopicId || names_metadata_log(topic.topic);
  if (!is_it || partition.partition != 0) return std::nullopt;
  const std::int32_t replica = std::max(request.replica_id, request.replica_state.replica_id);
  return storage::QuorumFetchRequest{{NodeId{replica}, partition.replica_directory_id},
                                     Epoch{partition.current_leader_epoch},
                                     Offset{partition.fetch_offset},
                                     Epoch{partition.last_fetched_epoch}};
}

wire::VoteRequest to_message(const storage::VoteRequest& request, const std::string& cluster_id) {
  wire::VoteRequest message;
  message.cluster_id = cluster_id;
  auto& partition = add_partition(message);
  partition.replica_epoch = request.epoch.value;
  partition.replica_id = request.candidate.id.value;
  partition.replica_directory_id = request.candidate.directory_id;
  partition.last_offset_epoch = request.log_end.epoch.value;
  partition.last_offset = request.log_end.offset.value;
  partition.pre_vote = request.pre_vote;
  if (request.voter) {
    message.voter_id = request.voter->id.value;
    partition.voter_directory_id = request.voter->directory_id;
  }
  return message;
}

wire::BeginQuorumEpochRequest to_message(const storage::BeginQuorumEpochRequest& request,
                                         const std::string& cluster_id) {
  wire::BeginQuorumEpochRequest message;
  message.cluster_id = cluster_id;
  auto& partition = add_partition(message);
  partition.leader_id = request.leader_id.value;
  partition.leader_epoch = request.epoch.value;
  add_endpoints(message, request.leader_endpoints);
  if (request.voter) {
    message.voter_id = request.voter->id.value;
    partition.voter_directory_id = request.voter->directory_id;
  }
  return message;
}

wire::EndQuorumEpochRequest to_message(const storage::EndQuorumEpochRequest& request, const std::string& cluster_id) {
  wire::EndQuorumEpochRequest message;
  message.cluster_id = cluster_id;
  auto& partition = add_partition(message);
  partition.leader_id = request.leader_id.value;
  partition.leader_epoch = request.epoch.value;
  for (const storage::ReplicaKey& candidate : request.preferred_candidates) {
    auto& added = partition.preferred_candidates.emplace_back();
    added.candidate_id = candidate.id.value;
    added.candidate_directory_id = candidate.directory_id;
  }
  add_endpoints(message, request.leader_endpoints);
  return message;
}

wire::FetchRequest to_message(const storage::QuorumFetchRequest& request, const std::string& cluster_id) {
  wire::FetchRequest message;
  message.cluster_id = cluster_id;
  message.replica_state.replica_id = request.replica.id.value;
  auto& topic = message.topics.emplace_back();
  topic.topic = kMetadataTopic;
  topic.topic_id = kMetadataTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = request.current_leader_epoch.value;
  partition.fetch_offset = request.offset.value;
  partition.last_fetched_epoch = request.last_fetched_epoch.value;
  partition.replica_directory_id = request.replica.directory_id;
  return message;
}

storage::VoteResponse read_response(const wire::VoteResponse& response) {
  auto result = read_common<storage::VoteResponse>(response);
  const auto* const partition = only_partition(response);
  result.granted = partition != nullptr && partition->vote_granted;
  return result;
}

storage::BeginQuorumEpochResponse read_response(const wire::BeginQuorumEpochResponse& response) {
  return read_common<storage::BeginQuorumEpochResponse>(response);
}

storage::EndQuorumEpochResponse read_response(const wire::EndQuorumEpochResponse& response) {
  return read_common<storage::EndQuorumEpochResponse>(response);
}

storage::QuorumFetchResponse read_response(const wire::FetchResponse& response) {
  storage::QuorumFetchResponse result;
  if (response.error_code != ErrorCode::NONE) {
    result.error = error_of(response.error_code);
    return result;
  }
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1) {
    result.error = QuorumError::invalid_request;
    return result;
  }
  const auto& partition = response.responses[0].partitions[0];
  result.error = error_of(partition.error_code);
  result.leader = hint_in(response, partition.current_leader.leader_id, partition.current_leader.leader_epoch);
  result.high_watermark = Offset{partition.high_watermark};
  const auto& diverging = partition.diverging_epoch;
  if (diverging.epoch >= 0)
    result.diverging = storage::OffsetAndEpoch{Offset{diverging.end_offset}, Epoch{diverging.epoch}};
  const auto& snapshot = partition.snapshot_id;
  if (snapshot.epoch >= 0)
    result.snapshot = storage::OffsetAndEpoch{Offset{snapshot.end_offset}, Epoch{snapshot.epoch}};
  return result;
}

wire::VoteResponse to_message(const storage::VoteResponse& response, const std::string& listener) {
  auto message = common_response<wire::VoteResponse>(response, listener);
  message.topics[0].partitions[0].vote_granted = response.granted;
  return message;
}

wire::BeginQuorumEpochResponse to_message(const storage::BeginQuorumEpochResponse& response,
                                          const std::string& listener) {
  return common_response<wire::BeginQuorumEpochResponse>(response, listener);
}

wire::EndQuorumEpochResponse to_message(const storage::EndQuorumEpochResponse& response, const std::string& listener) {
  return common_response<wire::EndQuorumEpochResponse>(response, listener);
}

wire::FetchResponse to_message(const storage::QuorumFetchResponse& response, const std::string& listener,
                               ByteView records, Offset log_start_offset) {
  wire::FetchResponse message;
  auto& topic = message.responses.emplace_back();
  topic.topic = kMetadataTopic;
  topic.topic_id = kMetadataTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = code_of(response.error);
  partition.high_watermark = response.high_watermark.value;
  partition.log_start_offset = log_start_offset.value;
  partition.current_leader.leader_id = response.leader.leader_id.value_or(kNoNode).value;
  partition.current_leader.leader_epoch = response.leader.epoch.value;
  if (response.diverging) {
    partition.diverging_epoch.epoch = response.diverging->epoch.value;
    partition.diverging_epoch.end_offset = response.diverging->offset.value;
  }
  if (response.snapshot) {
    partition.snapshot_id.epoch = response.snapshot->epoch.value;
    partition.snapshot_id.end_offset = response.snapshot->offset.value;
  }
  partition.records = wire::Records::of(records);
  add_leader(message, response.leader, listener);
  return message;
}

}  // namespace muir::server
