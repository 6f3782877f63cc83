#include <algorithm>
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
  Response::PartitionResponse result;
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

Task<Response> respond(RequestContext& ctx, const Request& request, std::vector<std::vector<Lookup>>& lookups) {
  ResponseMemory& memory = ResponseMemory::make(ctx);
  for (std::vector<Lookup>& of_topic : lookups) {
    for (Lookup& lookup : of_topic) {
      if (lookup.earlier == nullptr) continue;
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      repeat(memory, lookup);
    }
  }
  Response response;
  for (std::size_t i = 0; i < lookups.size(); ++i) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    auto& topic = response.topics.emplace_back();
    topic.name = request.topics[i].name;
    for (Lookup& lookup : lookups[i]) topic.partitions.push_back(std::move(lookup.result));
  }
  co_return response;
}

}  // namespace

// DescribeProducers (API key 61): returns the idempotent and transactional producers that partitions have state of
// (KIP-664).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  std::vector<std::vector<Lookup>> lookups;
  std::vector<Lookup*> work;
  std::map<PartitionKey, const Lookup*> first_lookups;
  for (const auto& request_topic : request.topics) {
    const StoredTopicView name(request_topic.name);
    const ApiError problem = problem_with(ctx, name);
    const std::string_view message = problem.message ? ctx.keep(*problem.message) : "";
    auto& of_topic = lookups.emplace_back();
    of_topic.reserve(request_topic.partition_indexes.size());
    for (const std::int32_t index : request_topic.partition_indexes) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      Lookup& lookup = of_topic.emplace_back();
      lookup.result.partition_index = index;
      lookup.result.error_code = problem.code;
      if (problem.message) lookup.result.error_message = message;
      if (problem.failed()) continue;
      const auto key = find_partition(ctx.image().topics.find(name), index);
      lookup.result.error_code = key ? ErrorCode::NONE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      if (!key) continue;
      lookup.key = *key;
      const auto [first, is_new] = first_lookups.try_emplace(*key, &lookup);
      if (is_new) work.push_back(&lookup);
      if (!is_new) lookup.earlier = first->second;
    }
  }
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(work),
                   [](auto partition, Lookup& lookup) { return describe_one(std::move(partition), lookup); });
  co_return co_await respond(ctx, request, lookups);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_producers_handler
