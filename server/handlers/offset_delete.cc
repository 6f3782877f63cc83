#include <map>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/offset_delete_request.h"
#include "wire/schema/offset_delete_response.h"

namespace muir::server::offset_delete_handler {
namespace {

using wire::ErrorCode;
using Request = wire::OffsetDeleteRequest;
using Response = wire::OffsetDeleteResponse;

// Collects the partitions of a response by topic, in the order in which their topics first appear.
class ResponseTopics {
 public:
  void add(std::string_view topic, std::int32_t partition, ErrorCode error) {
    const auto [place, is_new] = places_.try_emplace(topic, response_.topics.size());
    if (is_new) response_.topics.emplace_back().name = topic;
    auto& result = response_.topics[place->second].partitions.emplace_back();
    result.partition_index = partition;
    result.error_code = error;
  }

  Response take() { return std::move(response_); }

 private:
  Response response_;
  std::map<std::string_view, std::size_t> places_;  // Indexes in response_.topics.
};

// Returns the partitions that exist and that the client may access, under their stored names.  Adds the others to the
// response with an error.
Task<std::vector<TopicPartitions>> screen(RequestContext& ctx, const Request& request,
                                          ResponseTopics& response_topics) {
  std::vector<TopicPartitions> allowed;
  for (const auto& request_topic : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(request_topic.name);
    const bool may = ctx.may_access_topic(name);
    const TopicImage* topic = may ? ctx.image().topics.find(name) : nullptr;
    TopicPartitions taken{std::string(name.name), {}};
    for (const auto& partition : request_topic.partitions) {
      if (topic && topic->partition(PartitionId{partition.partition_index})) {
        taken.partitions.push_back(partition.partition_index);
      } else {
        response_topics.add(request_topic.name, partition.partition_index,
                            may ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::TOPIC_AUTHORIZATION_FAILED);
      }
    }
    if (!taken.partitions.empty()) allowed.push_back(std::move(taken));
  }
  co_return allowed;
}

}  // namespace

// OffsetDelete (API key 47): deletes the committed offsets of a group for given partitions (KIP-496).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const StoredGroupView group(request.group_id);
  if (!ctx.may_access_group(group)) co_return Response{.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED};
  ResponseTopics response_topics;
  const std::vector<TopicPartitions> topics = co_await screen(ctx, request, response_topics);
  if (group.id.empty()) co_return Response{.error_code = ErrorCode::INVALID_GROUP_ID};
  auto decide = [&](GroupMachine& machine, Moment, Effects& effects) {
    return machine.delete_offsets(group.id, topics, effects);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  const auto deleted = co_await ctx.services().get<BrokerServices>().groups.execute(image, group.id, decide);
  const ErrorCode error = deleted.error == ErrorCode::NONE ? deleted.value.error : deleted.error;
  if (error != ErrorCode::NONE) co_return Response{.error_code = error};
  for (std::size_t t = 0; t < topics.size(); ++t) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const std::string_view name = ctx.keep(topics[t].name);
    for (std::size_t p = 0; p < topics[t].partitions.size(); ++p) {
      response_topics.add(name, topics[t].partitions[p], deleted.value.topics[t][p]);
    }
  }
  co_return response_topics.take();
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::offset_delete_handler
