#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/handlers/steps/verification.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/add_offsets_to_txn_request.h"
#include "wire/schema/add_offsets_to_txn_response.h"

namespace muir::server::add_offsets_to_txn_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AddOffsetsToTxnRequest;

constexpr std::int16_t kFirstWithFenced = 2;

Task<ErrorCode> add_offsets(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_transaction(request.transactional_id)) co_return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (!ctx.may_access_group(StoredGroupView(request.group_id))) co_return ErrorCode::GROUP_AUTHORIZATION_FAILED;
  BrokerServices& broker = ctx.services().get<BrokerServices>();
  const TransactionalProducer who{request.transactional_id, {ProducerId{request.producer_id}, request.producer_epoch}};
  PartitionSet partitions;
  partitions.insert({kOffsetsTopic.name, broker.groups.partition_of(ctx.image(), request.group_id).value});
  co_return co_await broker.transactions.add_partitions(who, partitions);
}

}  // namespace

// AddOffsetsToTxn (API key 25): adds a group's partition of __consumer_offsets to a transaction.  Versions 0-4.
Task<wire::AddOffsetsToTxnResponse> handle(RequestContext& ctx, const Request& request) {
  const ErrorCode error = co_await add_offsets(ctx, request);
  wire::AddOffsetsToTxnResponse response;
  response.error_code = for_client(error, ctx.api_version >= kFirstWithFenced);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::add_offsets_to_txn_handler
