#include <algorithm>
#include <set>

#include "server/handlers/steps/visible_topics.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/describe_topic_partitions_request.h"
#include "wire/schema/describe_topic_partitions_response.h"

namespace muir::server::describe_topic_partitions_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeTopicPartitionsRequest;
using Response = wire::DescribeTopicPartitionsResponse;
using Topic = Response::DescribeTopicPartitionsResponseTopic;

Topic refuse(StoredTopicView name, ErrorCode error) {
  Topic topic;
  topic.error_code = error;
  topic.name = name.name;
  return topic;
}

Topic describe(const ListenerView& view, const TopicImage& found, std::int32_t from, std::int32_t until) {
  Topic topic;
  topic.name = found.name.name;
  topic.topic_id = found.id;
  topic.is_internal = is_internal_topic(found.name) || is_muir_topic(found.name);
  for (std::int32_t index = from; index < until; ++index) {
    const PartitionRegistration* partition = found.partition(PartitionId{index});
    if (partition == nullptr) continue;
    auto& result = topic.partitions.emplace_back();
    result.partition_index = index;
    result.leader_id = view.endpoint(partition->leader) == nullptr ? kNoNode.value : partition->leader.value;
    result.leader_epoch = partition->leader_epoch.value;
    result.replica_nodes = ids_of(partition->replicas);
    result.isr_nodes = ids_of(partition->isr);
    result.offline_replicas = view.offline_replicas(*partition);
    result.eligible_leader_replicas = ids_of(partition->elr);
    result.last_known_elr = ids_of(partition->last_known_elr);
  }
  return topic;
}

// Returns the requested topics from the cursor on, in the order of their names, which paging depends on.
std::set<StoredTopicView> requested_topics(RequestContext& ctx, const Request& request) {
  const StoredTopicView from(request.cursor ? request.cursor->topic_name : "");
  std::set<StoredTopicView> requested;
  for (const auto& topic : request.topics) requested.insert(StoredTopicView(topic.name));
  if (request.topics.empty()) {
    for (const TopicImage* const topic : visible_topics(ctx)) requested.insert(topic->name);
  }
  std::erase_if(requested, [&](StoredTopicView name) { return name < from; });
  return requested;
}

bool is_cursor_valid(const Request& request, const std::set<StoredTopicView>& requested) {
  if (!request.cursor) return true;
  if (request.cursor->partition_index < 0) return false;
  return request.topics.empty() || requested.contains(StoredTopicView(request.cursor->topic_name));
}

// Adds topics to the response until it has `room_` partitions.  The cursor then points to the next partition.
class Page {
 public:
  Page(RequestContext& ctx, const Request& request, Response& response)
      : ctx_(ctx), request_(request), response_(response), view_(ctx.image(), ctx.session().listener_name) {
    const std::int32_t limit =
        std::min(ctx.services().config.max_request_partition_size_limit, request.response_partition_limit);
    room_ = std::max(limit, 1);
  }

  // Returns false when the page is full.
  bool add(StoredTopicView name) {
    if (room_ == 0) return point_at(name, 0);
    const TopicImage* found = ctx_.image().topics.find(name);
    if (found == nullptr) {
      if (request_.topics.empty()) return true;
      const auto error =
          topic_name_problem(name.name) ? ErrorCode::INVALID_TOPIC_EXCEPTION : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      response_.topics.push_back(refuse(name, error));
      response_.topics.back().is_internal = is_internal_topic(name);
      return true;
    }
    const bool begins_inside = request_.cursor && StoredTopicView(request_.cursor->topic_name) == name;
    const std::int64_t from = begins_inside ? request_.cursor->partition_index : 0;
    const auto count = static_cast<std::int64_t>(found->partitions.size());
    const std::int64_t until = std::min(count, from + room_);
    response_.topics.push_back(
        describe(view_, *found, static_cast<std::int32_t>(from), static_cast<std::int32_t>(until)));
    if (until < count) return point_at(name, static_cast<std::int32_t>(until));
    room_ -= static_cast<std::int32_t>(response_.topics.back().partitions.size());
    return true;
  }

 private:
  bool point_at(StoredTopicView name, std::int32_t partition) {
    auto& cursor = response_.next_cursor.emplace(Response::Cursor());
    cursor.topic_name = name.name;
    cursor.partition_index = partition;
    return false;
  }

  RequestContext& ctx_;
  const Request& request_;
  Response& response_;
  ListenerView view_;
  std::int32_t room_;
};

}  // namespace

// DescribeTopicPartitions (API key 75): returns topics in the order of their names, in pages (KIP-966).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  const std::set<StoredTopicView> requested = requested_topics(ctx, request);
  if (!is_cursor_valid(request, requested)) {
    // The response has no top-level error, so each requested topic gets it.
    for (const auto& topic : request.topics) {
      response.topics.push_back(refuse(StoredTopicView(topic.name), ErrorCode::INVALID_REQUEST));
    }
    co_return response;
  }
  std::vector<Topic> unauthorized;
  Page page(ctx, request, response);
  bool is_full = false;
  for (const StoredTopicView name : requested) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, name.name);
    const bool may_describe = ctx.may_access_topic(name);
    if (may_describe && !is_full) is_full = !page.add(name);
    if (!may_describe && !request.topics.empty()) {
      unauthorized.push_back(refuse(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED));
    }
  }
  for (Topic& topic : response.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(topic.name.value_or(""));
    co_await load_all_verdicts(ctx, auth::ResourceType::TOPIC, name.name);
    topic.topic_authorized_operations = ctx.authorized_operations({auth::ResourceType::TOPIC, name.name});
  }
  response.topics.insert(response.topics.end(), unauthorized.begin(), unauthorized.end());
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_topic_partitions_handler
