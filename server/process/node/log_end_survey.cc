#include "server/process/node/log_end_survey.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "server/process/start/shared_server.h"
#include "server/replica/partitions/partition_read.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/transport/node_clients.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kSurveyTimeout{3000};

NodeDialer dialer_of(SharedServer& shared) {
  NodeDialer::Settings settings;
  settings.client_id = fmt::format("controller-{}-election", shared.config->node_id.value);
  settings.setup_timeout = kSurveyTimeout;
  return {shared.controller_shard, &shared.pool, shared.broker_security, std::move(settings)};
}

// The state of one survey.  Its requests share it, because one may outlast the deadline, for example in a name look-up.
struct Survey {
  Survey(SharedServer& shared, MetadataImage metadata, LogEnds wanted)
      : image(std::move(metadata)), ends(std::move(wanted)), clients(dialer_of(shared)) {}

  const MetadataImage image;
  LogEnds ends;
  NodeClients clients;
  std::set<NodeId> pending;
  Sleep* waiting = nullptr;
};

wire::ListOffsetsRequest request_for(const Survey& survey, NodeId broker) {
  wire::ListOffsetsRequest request;
  request.replica_id = kDebuggingConsumer;
  request.timeout_ms = static_cast<std::int32_t>(kSurveyTimeout.count());
  for (const auto& [replica, end] : survey.ends) {
    if (replica.broker != broker) continue;
    const std::string_view name = survey.image.topics.find(replica.topic_id)->name.name;
    if (request.topics.empty() || request.topics.back().name != name) request.topics.emplace_back().name = name;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = replica.partition.value;
    partition.timestamp = kLatestTimestamp;
  }
  return request;
}

// Returns one of the errors of partitions, or NONE.
wire::ErrorCode take(Survey& survey, NodeId broker, const wire::ListOffsetsResponse& response) {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  for (const auto& result : response.topics) {
    const TopicImage* const topic = survey.image.topics.find(StoredTopicView{result.name});
    if (topic == nullptr) continue;
    for (const auto& partition : result.partitions) {
      const auto end = survey.ends.find({broker, topic->id, PartitionId{partition.partition_index}});
      if (partition.error_code != wire::ErrorCode::NONE) {
        error = partition.error_code;
      } else if (end != survey.ends.end() && partition.offset >= 0) {
        end->second = Offset{partition.offset};
      }
    }
  }
  return error;
}

void log_failure(NodeId broker, std::string_view error) {
  log_warn("Failed to read the log end offsets of a broker: an unclean election may not choose the longest log",
           field("broker", broker.value), field("error", error));
}

Task<void> ask(std::shared_ptr<Survey> survey, NodeId broker, NodeAddress address) {
  const auto request = request_for(*survey, broker);
  NodeClient& client = survey->clients.of(address);
  const auto received = co_await client.call<wire::ListOffsetsResponse>(request, kSurveyTimeout);
  if (survey->pending.erase(broker) == 0) co_return;  // The survey has ended.
  if (!received) {
    log_failure(broker, received.error().message);
  } else if (const auto error = take(*survey, broker, received->message); error != wire::ErrorCode::NONE) {
    log_failure(broker, wire::name(error));
  }
  if (survey->pending.empty() && survey->waiting != nullptr) survey->waiting->wake();
}

}  // namespace

Task<LogEnds> survey_log_ends(SharedServer& shared, MetadataImage image, LogEnds wanted) {
  const auto survey = std::make_shared<Survey>(shared, std::move(image), std::move(wanted));
  const std::string& listener = shared.config->inter_broker_listener_name;
  std::set<NodeId> brokers;
  for (const auto& [replica, end] : survey->ends) brokers.insert(replica.broker);
  for (const NodeId broker : brokers) {
    const NodeEndpoint* const endpoint = survey->image.cluster.broker(broker)->listener(listener);
    if (endpoint == nullptr) {
      log_failure(broker, fmt::format("it has no listener {}: set inter.broker.listener.name on this node", listener));
      continue;
    }
    survey->pending.insert(broker);
    shared.controller_shard.tasks().spawn("read log end offsets",
                                          ask(survey, broker, {endpoint->host, endpoint->port}));
  }
  if (!survey->pending.empty()) {
    Sleep sleep(shared.controller_shard.timers(), shared.clock.now() + kSurveyTimeout);
    survey->waiting = &sleep;
    co_await sleep;
    survey->waiting = nullptr;
  }
  for (const NodeId broker : std::exchange(survey->pending, {})) log_failure(broker, "no response in time");
  survey->clients.close();
  co_return std::move(survey->ends);
}

}  // namespace muir::server
