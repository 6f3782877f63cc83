#pragma once

#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/broker/share/share_partitions.h"
#include "server/handlers/steps/current_leader.h"
#include "server/request/request_context.h"

// The steps that ShareFetch and ShareAcknowledge have in common.
namespace muir::server {

// The most partitions that one request may name.
inline constexpr std::size_t kSharePartitionsPerRequestMax = ShareSessions::kPartitionsMax;

SharePartitions& share_partitions(RequestContext& ctx);

// Checks, in Kafka's order, that share groups are enabled, that the client may read the group, and the member id.
wire::ErrorCode admit_share_member(RequestContext& ctx, std::optional<std::string_view> group_id,
                                   std::optional<std::string_view> member_id);

// Checks that the client may read a partition of `topic`, and that the partition exists.
wire::ErrorCode admit_share_partition(RequestContext& ctx, const TopicImage& topic, PartitionId partition);

ShareSessionRequest share_session_of(RequestContext& ctx, std::string_view group_id, std::string_view member_id,
                                     std::int32_t epoch);

ShareAccess share_access_of(RequestContext& ctx);

// Sets the error of each item that is malformed or not allowed, and applies the others.  If none of those has
// acknowledgements, only the errors remain, as in Kafka.
Task<void> acknowledge_records(RequestContext& ctx, const ShareSessionRequest& session, const DeliveryRules& rules,
                               bool is_renew_ack, std::vector<AcknowledgeItem>& items);

template <class Request>
bool has_too_many_partitions(const Request& request) {
  std::size_t partitions = 0;
  for (const auto& topic : request.topics) partitions += topic.partitions.size();
  return partitions > kSharePartitionsPerRequestMax;
}

// Returns an item for each partition of a request, with views of the request.  If a partition is named twice, the last
// one counts.
template <class Request>
std::vector<AcknowledgeItem> acknowledgements_of(const Request& request) {
  std::vector<AcknowledgeItem> items;
  std::unordered_map<PartitionKey, std::size_t> places;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const PartitionKey key{topic.topic_id, PartitionId{partition.partition_index}};
      const auto [place, is_new] = places.try_emplace(key, items.size());
      if (is_new) items.push_back({key});
      std::vector<Acknowledgement>& acknowledgements = items[place->second].acknowledgements;
      acknowledgements.clear();
      for (const auto& batch : partition.acknowledgement_batches)
        acknowledgements.push_back({Offset{batch.first_offset}, Offset{batch.last_offset}, batch.acknowledge_types});
    }
  }
  return items;
}

// Adds partitions to a response, grouped by their topics.
template <class Response>
class SharePartitionResponses {
 public:
  using PartitionData = typename Response::PartitionData;

  SharePartitionResponses(RequestContext& ctx, Response& response) : ctx_(ctx), response_(response) {}

  // Returns the entry of a partition, which is valid until the next call.  Adds it if there is none.
  PartitionData& of(const PartitionKey& key) {
    const auto [topic, is_new_topic] = topics_.try_emplace(key.topic_id, response_.responses.size());
    if (is_new_topic) response_.responses.emplace_back().topic_id = key.topic_id;
    std::vector<PartitionData>& partitions = response_.responses[topic->second].partitions;
    const auto [partition, is_new] = partitions_.try_emplace(key, partitions.size());
    if (is_new) partitions.emplace_back().partition_index = key.partition.value;
    return partitions[partition->second];
  }

  // Like of(), and sets the error.  Names the current leader if the error says that this broker is the wrong one.
  PartitionData& with_error(const PartitionKey& key, wire::ErrorCode error) {
    PartitionData& partition = of(key);
    partition.error_code = error;
    if (error != wire::ErrorCode::NOT_LEADER_OR_FOLLOWER && error != wire::ErrorCode::FENCED_LEADER_EPOCH)
      return partition;
    tell_current_leader(ctx_, key.topic_id, key.partition.value, partition, response_);
    return partition;
  }

 private:
  RequestContext& ctx_;
  Response& response_;
  std::unordered_map<Uuid, std::size_t> topics_;
  std::unordered_map<PartitionKey, std::size_t> partitions_;
};

}  // namespace muir::server
