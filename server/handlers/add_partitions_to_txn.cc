#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/handlers/steps/link_requests.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/handlers/steps/verification.h"
#include "server/metadata/links/link_record.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/add_partitions_to_txn_request.h"
#include "wire/schema/add_partitions_to_txn_response.h"

namespace muir::server::add_partitions_to_txn_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AddPartitionsToTxnRequest;
using Response = wire::AddPartitionsToTxnResponse;
using Topics = std::vector<Request::AddPartitionsToTxnTopic>;
using Results = std::vector<Response::AddPartitionsToTxnTopicResult>;

constexpr std::int16_t kFirstWithFenced = 2;
constexpr std::int16_t kFirstOfBrokers = 4;

// Calls `visit(topic name, partition's result)` for every partition.
template <class F>
Task<void> for_each_partition(RequestContext& ctx, Results& results, F visit) {
  for (auto& topic : results) {
    for (auto& partition : topic.results_by_partition) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      visit(topic.name, partition);
    }
  }
}

// A broker has checked the client's permissions already, and may add partitions of __consumer_offsets.
ErrorCode admit_topic(RequestContext& ctx, StoredTopicView topic) {
  if (ctx.api_version >= kFirstOfBrokers) return ErrorCode::NONE;
  const bool may = !is_internal_topic(topic) && ctx.may_access_topic(topic);
  if (!may) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  // Each partition gets a marker, even if Produce is rejected.
  const Tenant* const tenant = ctx.session().tenant;
  return tenant != nullptr && tenant->is_storage_full() ? ErrorCode::POLICY_VIOLATION : ErrorCode::NONE;
}

// Gives every partition its result: `refusal` if that is set, else its own error or OPERATION_NOT_ATTEMPTED.  Returns
// the partitions if all of them are admitted.
Task<std::optional<PartitionSet>> admit(RequestContext& ctx, const Topics& topics, ErrorCode refusal,
                                        Results& results) {
  const Instant began = ctx.services().clock.now();
  PartitionSet partitions;
  bool is_refused = refusal != ErrorCode::NONE;
  for (const auto& topic : topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(topic.name);
    ErrorCode of_topic = refusal != ErrorCode::NONE ? refusal : admit_topic(ctx, name);
    const TopicImage* const image = ctx.image().topics.find(name);
    if (of_topic == ErrorCode::NONE && ctx.api_version < kFirstOfBrokers && image != nullptr &&
        find_copy(ctx.image(), image->id)) {
      // A copy accepts no marker.  The client retries during a switch, and if this broker may have missed one.
      const bool stays = co_await stays_read_only(ctx, image->id, began);
      of_topic = stays ? ErrorCode::POLICY_VIOLATION : ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    }
    results.push_back({.name = topic.name});
    for (const std::int32_t index : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      ErrorCode error = of_topic;
      if (error == ErrorCode::NONE && !find_partition(image, index)) error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      is_refused |= error != ErrorCode::NONE;
      if (!is_refused) partitions.insert({std::string(topic.name), index});
      if (error == ErrorCode::NONE) error = ErrorCode::OPERATION_NOT_ATTEMPTED;
      results.back().results_by_partition.push_back({.partition_index = index, .partition_error_code = error});
    }
  }
  if (is_refused) co_return std::nullopt;
  co_return partitions;
}

// Adds or verifies the partitions of one transaction: all of them or none.
Task<void> add(RequestContext& ctx, TransactionalProducer who, bool verify_only, const Topics& topics,
               Results& results) {
  const bool may = ctx.api_version >= kFirstOfBrokers || ctx.may_access_transaction(who.transactional_id);
  const ErrorCode refusal = may ? ErrorCode::NONE : ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  const auto partitions = co_await admit(ctx, topics, refusal, results);
  if (!partitions) co_return;
  TransactionCoordinator& coordinator = ctx.services().get<BrokerServices>().transactions;
  PartitionErrors errors;
  if (verify_only) {
    errors = co_await coordinator.verify_partitions(who, *partitions);
  } else {
    const ErrorCode error = co_await coordinator.add_partitions(who, *partitions);
    errors = same_error_for(*partitions, for_client(error, ctx.api_version >= kFirstWithFenced));
  }
  const auto set_error = [&errors](std::string_view topic, auto& partition) {
    partition.partition_error_code = errors.at({std::string(topic), partition.partition_index});
  };
  co_await for_each_partition(ctx, results, set_error);
}

// The transactions wait for their replicas at the same time.
Task<void> add_for_broker(RequestContext& ctx, const Request& request, Response& response) {
  response.results_by_transaction.reserve(request.transactions.size());  // The tasks refer to the elements.
  TaskGroup adding;
  for (const auto& transaction : request.transactions) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    auto& result = response.results_by_transaction.emplace_back();
    result.transactional_id = transaction.transactional_id;
    const TransactionalProducer who{transaction.transactional_id,
                                    {ProducerId{transaction.producer_id}, transaction.producer_epoch},
                                    TransactionVersion::v2};
    adding.spawn("add partitions", add(ctx, who, transaction.verify_only, transaction.topics, result.topic_results));
  }
  co_await adding.close();
}

}  // namespace

// AddPartitionsToTxn (API key 24): names the partitions that will need a transaction's marker.  Versions 0-3 come from
// producers.  Versions 4-5 come from the leaders of partitions, for many transactions at once (KIP-890).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  if (ctx.api_version < kFirstOfBrokers) {
    const TransactionalProducer who{
        request.v3_and_below_transactional_id,
        {ProducerId{request.v3_and_below_producer_id}, request.v3_and_below_producer_epoch}};
    co_await add(ctx, who, false, request.v3_and_below_topics, response.results_by_topic_v3_and_below);
  } else if (ctx.may_act_as_node()) {
    co_await add_for_broker(ctx, request, response);
  } else {
    response.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::add_partitions_to_txn_handler
