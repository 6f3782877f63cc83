#include <algorithm>
#include <deque>
#include <map>

#include "server/broker/services/broker_services.h"
#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_memory.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"

namespace muir::server::describe_producers_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeProducersRequest;
using Response = wire::DescribeProducersResponse;

struct Lookup {
  PartitionKey key;
  Response::PartitionResponse& result;
  const Lookup* earlier = nullptr;  // The first lookup of the same partition.  Only that one is made.
};

Task<void> describe_one(Result<std::shared_ptr<Partition>> partition, Lookup& lookup) {
  if (!partition) {
    lookup.result.error_code = to_wire(partition.error());
    co_return;
  }
  auto& producers = lookup.result.active_producers;
  for (const auto& [id, entry] : (*partition)->log().producers().producers()) {
    producers.push_back({.producer_id = id.value,
                         .producer_epoch = entry.producer_epoch,
                         .last_sequence = entry.last_sequence(),
                         .last_timestamp = entry.last_timestamp,
                         .coordinator_epoch = entry.coordinator_epoch,
                         .current_txn_start_offset = entry.current_txn_first_offset.value_or(kNoOffset).value});
  }
  std::ranges::sort(producers, {}, [](const auto& producer) { return producer.producer_id; });
}

// Returns the error that applies to every partition of the topic, if there is one.
ApiError problem_with(RequestContext& ctx, StoredTopicView topic) {
  if (auto why = topic_name_problem(topic.name)) return {ErrorCode::INVALID_TOPIC_EXCEPTION, std::move(*why)};
  if (!ctx.may_access_topic(topic)) return ApiError::with_default_message(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  if (ctx.image().topics.find(topic) == nullptr)
    return ApiError::with_default_message(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  return {};
}

// Gives a lookup the result of the first one of its partition, if the response has room.
void repeat(ResponseMemory& memory, Lookup& lookup) {
  if (!memory.has_room(true)) {
    lookup.result.error_code = ErrorCode::INVALID_REQUEST;
    lookup.result.error_message = kResponseIsFull;
    return;
  }
  lookup.result = lookup.earlier->result;
  constexpr std::size_t kCopies = 2;  // One is encoded.
  memory.add(kCopies * lookup.result.active_producers.size() * sizeof(Response::ProducerState), true);
}

}  // namespace

// DescribeProducers (API key 61): returns the idempotent and transactional producers that partitions have state of
// (KIP-664).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  response.topics.reserve(request.topics.size());  // The lookups refer to the partitions of the topics.
  std::deque<Lookup> lookups;
  std::vector<Lookup*> work;
  std::map<PartitionKey, const Lookup*> first_lookups;
  for (const auto& request_topic : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(request_topic.name);
    const ApiErrorView problem = ctx.keep_error(problem_with(ctx, name));
    auto& of_topic = response.topics.emplace_back();
    of_topic.name = request_topic.name;
    of_topic.partitions.reserve(request_topic.partition_indexes.size());
    for (const std::int32_t index : request_topic.partition_indexes) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      auto& result = of_topic.partitions.emplace_back();
      result.partition_index = index;
      problem.set_in(result);
      if (problem) continue;
      const auto key = find_partition(ctx.image().topics.find(name), index);
      result.error_code = key ? ErrorCode::NONE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      if (!key) continue;
      Lookup& lookup = lookups.emplace_back(Lookup{*key, result});
      const auto [first, is_new] = first_lookups.try_emplace(*key, &lookup);
      if (is_new) work.push_back(&lookup);
      if (!is_new) lookup.earlier = first->second;
    }
  }
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(work),
                   [](auto partition, Lookup& lookup) { return describe_one(std::move(partition), lookup); });
  ResponseMemory& memory = ResponseMemory::make(ctx);
  for (Lookup& lookup : lookups) {
    if (lookup.earlier == nullptr) continue;
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    repeat(memory, lookup);
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_producers_handler
