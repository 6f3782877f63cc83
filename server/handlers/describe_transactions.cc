#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"

namespace muir::server::describe_transactions_handler {
namespace {

using wire::ErrorCode;
using Response = wire::DescribeTransactionsResponse;

// A prepared transaction shows the partitions that still wait for their markers.
std::optional<TransactionMetadata> read(const TransactionMachine& machine, std::string_view id) {
  const TransactionMachine::Entry* const entry = machine.find(id);
  if (entry == nullptr) return std::nullopt;
  TransactionMetadata metadata = entry->metadata;
  if (entry->unmarked) metadata.partitions = *entry->unmarked;
  return metadata;
}

Task<void> list_partitions(RequestContext& ctx, const PartitionSet& partitions, Response::TransactionState& result) {
  for (const TopicPartition& partition : partitions) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (result.topics.empty() || result.topics.back().topic != partition.topic)
      result.topics.push_back({.topic = ctx.keep(partition.topic)});
    result.topics.back().partitions.push_back(partition.index);
  }
  for (const auto& topic : result.topics) co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic.topic);
  std::erase_if(result.topics, [&ctx](const auto& topic) { return !ctx.may_show_topic(StoredTopicView(topic.topic)); });
}

Task<ErrorCode> fill(RequestContext& ctx, std::string_view id, Response::TransactionState& result) {
  if (!ctx.may_access_transaction(id)) co_return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (!is_valid_transactional_id(id)) co_return ErrorCode::INVALID_REQUEST;
  const auto read_id = [id](const TransactionMachine& machine) { return read(machine, id); };
  const auto found =
      co_await ctx.services().get<BrokerServices>().transactions.read(ctx.services().metadata.image(), id, read_id);
  if (found.error != ErrorCode::NONE) co_return found.error;
  if (!found.value) co_return ErrorCode::TRANSACTIONAL_ID_NOT_FOUND;
  const TransactionMetadata& metadata = *found.value;
  result.transaction_state = name_of(metadata.state);
  result.transaction_timeout_ms = metadata.timeout_ms;
  result.transaction_start_time_ms = metadata.start_ms;
  result.producer_id = metadata.producer.id.value;
  result.producer_epoch = metadata.producer.epoch;
  co_await list_partitions(ctx, metadata.partitions, result);
  co_return ErrorCode::NONE;
}

Task<Response::TransactionState> describe(RequestContext& ctx, std::string_view id) {
  Response::TransactionState result;
  result.transactional_id = id;
  result.error_code = co_await fill(ctx, id, result);
  co_return result;
}

Response::TransactionState leave_out(std::string_view id) {
  return {.error_code = ErrorCode::INVALID_REQUEST, .transactional_id = id};
}

}  // namespace

// DescribeTransactions (API key 65): returns the state of transactional ids (KIP-664).  Version 0.
Task<Response> handle(RequestContext& ctx, const wire::DescribeTransactionsRequest& request) {
  Response response;
  const auto describe_one = [&ctx](std::string_view id) { return describe(ctx, id); };
  co_await describe_each(ctx, request.transactional_ids, response, response.transaction_states, 1, describe_one,
                         leave_out);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_transactions_handler
