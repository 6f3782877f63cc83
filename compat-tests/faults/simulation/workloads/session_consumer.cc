#include "compat-tests/faults/simulation/workloads/session_consumer.h"

#include <algorithm>
#include <utility>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"

namespace muir::simulation {

SessionConsumer::SessionConsumer(const Cluster& cluster, Node& broker, FetchHistory& history, ClusterClient client,
                                 std::int16_t version)
    : cluster_(cluster),
      broker_(broker),
      client_(std::move(client)),
      version_(version),
      checker_(broker, history, version < 11, max_wait_) {}

bool SessionConsumer::poll() {
  using enum wire::ErrorCode;
  if (client_.random().percent(50)) follow_metadata();
  if (wanted_.empty()) return false;
  if (client_.random().percent(2)) session_epoch_ = 0;
  if (session_epoch_ == 0) in_session_.clear();
  Connection& connection = client_.connection_to(broker_.machine().name, kSaslPort);
  checker_.begin(connection, wanted_);
  const auto response = connection.call<wire::FetchResponse>(next_request(), version_, max_wait_ + 2s);
  if (!response || !check_success(response->error_code, "Fetch", "a session",
                                  {FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH})) {
    checker_.end(std::nullopt);
    session_epoch_ = 0;
    return false;
  }
  session_id_ = response->session_id;
  session_epoch_ = session_id_ == 0 ? 0 : session_epoch_ + 1;
  in_session_ = wanted_;
  const SessionResults results = consume(*response);
  checker_.end(results);
  return std::ranges::all_of(results, [](const auto& result) { return result.second.error == NONE; });
}

// The partitions of a deleted topic stay until it is created again.
void SessionConsumer::follow_metadata() {
  for (const std::string name : kSessionTopics) {
    const server::TopicImage* const topic = cluster_.image->topics.find(server::StoredTopicView{name});
    if (topic == nullptr) continue;
    const Uuid id = uses_topic_ids() ? topic->id : kZeroUuid;
    std::erase_if(wanted_, [&](const auto& one) { return one.first.topic == name && one.first.topic_id != id; });
    for (const auto& [index, partition] : topic->partitions) {
      const SessionKey key{name, id, index.value};
      if (reads_followers_ ? server::contains(partition->replicas, broker_.id()) : partition->leader == broker_.id()) {
        wanted_[key].leader_epoch = sends_epochs_ ? partition->leader_epoch.value : -1;
      } else {
        wanted_.erase(key);
      }
    }
  }
}

wire::FetchRequest SessionConsumer::next_request() const {
  constexpr std::int32_t kPartitionBytesMax = 500;  // The transfer of a response must not take long.
  wire::FetchRequest request{.max_wait_ms = static_cast<std::int32_t>(max_wait_ / 1ms),
                             .min_bytes = 1,
                             .session_id = session_id_,
                             .session_epoch = session_epoch_};
  for (const auto& [key, position] : wanted_) {
    if (in_session_.contains(key) && in_session_.at(key) == position) continue;
    if (request.topics.empty() || request.topics.back().topic != key.topic)
      request.topics.push_back({.topic = key.topic, .topic_id = key.topic_id});
    request.topics.back().partitions.push_back({.partition = key.index,
                                                .current_leader_epoch = position.leader_epoch,
                                                .fetch_offset = position.offset,
                                                .partition_max_bytes = kPartitionBytesMax});
  }
  for (const auto& [key, position] : in_session_) {
    if (wanted_.contains(key)) continue;
    request.forgotten_topics_data.push_back({.topic = key.topic, .topic_id = key.topic_id, .partitions = {key.index}});
  }
  return request;
}

SessionResults SessionConsumer::consume(const wire::FetchResponse& response) {
  using enum wire::ErrorCode;
  SessionResults results;
  for (const auto& topic : response.responses) {
    for (const auto& fetched : topic.partitions) {
      const auto wanted = std::ranges::find_if(wanted_, [&](const auto& one) {
        const SessionKey& key = one.first;
        return key.index == fetched.partition_index &&
               (uses_topic_ids() ? key.topic_id == topic.topic_id : key.topic == topic.topic);
      });
      if (wanted == wanted_.end()) violation("fetched partition was not requested", broker_.machine().name);
      auto& [key, position] = *wanted;
      const std::string name = fmt::format("{}-{} at {}", key.topic, key.index, broker_.machine().name);
      check_success(fetched.error_code, "Fetch", name,
                    {TOPIC_AUTHORIZATION_FAILED, OFFSET_OUT_OF_RANGE, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH,
                     INCONSISTENT_TOPIC_ID});
      results[key] = {fetched.error_code, decode_batches(fetched, position.offset, name)};
      if (fetched.error_code == OFFSET_OUT_OF_RANGE) position.offset = 0;
    }
  }
  return results;
}

}  // namespace muir::simulation
