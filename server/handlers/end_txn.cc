#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/handlers/steps/verification.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/end_txn_request.h"
#include "wire/schema/end_txn_response.h"

namespace muir::server::end_txn_handler {
namespace {

constexpr std::int16_t kFirstWithFenced = 2;
constexpr std::int16_t kFirstOfTransactionsV2 = 5;

}  // namespace

// EndTxn (API key 26): commits or aborts a transaction.  The response says that the decision is stored; the markers
// follow.  Versions 0-5; since 5 the producer gets a new epoch (KIP-890).
Task<wire::EndTxnResponse> handle(RequestContext& ctx, const wire::EndTxnRequest& request) {
  wire::EndTxnResponse response;
  if (!ctx.may_access_transaction(request.transactional_id)) {
    response.error_code = wire::ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    co_return response;
  }
  const TransactionalProducer who{
      request.transactional_id,
      {ProducerId{request.producer_id}, request.producer_epoch},
      ctx.api_version >= kFirstOfTransactionsV2 ? TransactionVersion::v2 : TransactionVersion::v0};
  const ProducerGrant ended =
      co_await ctx.services().get<BrokerServices>().transactions.end_transaction(who, request.committed);
  response.error_code = for_client(ended.error, ctx.api_version >= kFirstWithFenced);
  response.producer_id = ended.producer.id.value;
  response.producer_epoch = ended.producer.epoch;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::end_txn_handler
