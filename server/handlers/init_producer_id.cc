#include "server/broker/cluster/producer_ids.h"
#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/verification.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"

namespace muir::server::init_producer_id_handler {
namespace {

using auth::Operation;
using wire::ErrorCode;
using Request = wire::InitProducerIdRequest;
using Response = wire::InitProducerIdResponse;

constexpr std::int16_t kFirstWithFenced = 4;

Task<void> load_further_verdicts(RequestContext& ctx, const Request& request) {
  if (!request.transactional_id) {
    co_await load_cluster_verdict(ctx, Operation::IDEMPOTENT_WRITE);
    co_await ctx.verdicts->load_for_any_topic(Operation::WRITE);
  } else if (request.enable2_pc) {
    co_await load_verdict(ctx, Operation::TWO_PHASE_COMMIT, auth::ResourceType::TRANSACTIONAL_ID,
                          *request.transactional_id);
  }
}

ErrorCode authorize(const RequestContext& ctx, const Request& request) {
  if (!request.transactional_id) {
    const bool may = ctx.may_see(Operation::IDEMPOTENT_WRITE, auth::kCluster) || ctx.may_any_topic(Operation::WRITE);
    return may ? ErrorCode::NONE : ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  }
  const auth::Resource resource{auth::ResourceType::TRANSACTIONAL_ID, *request.transactional_id};
  const bool may = ctx.may_access_transaction(resource.name) &&
                   (!request.enable2_pc || ctx.may(Operation::TWO_PHASE_COMMIT, resource));
  return may ? ErrorCode::NONE : ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}

Task<ProducerGrant> grant(RequestContext& ctx, const Request& request) {
  if (ctx.verdicts != nullptr) co_await load_further_verdicts(ctx, request);
  if (const ErrorCode error = authorize(ctx, request); error != ErrorCode::NONE) co_return ProducerGrant{error};
  if ((request.producer_id == -1) != (request.producer_epoch == -1))
    co_return ProducerGrant{ErrorCode::INVALID_REQUEST};
  if (request.transactional_id) {
    InitCommand command{.transactional_id = *request.transactional_id,
                        .timeout_ms = request.transaction_timeout_ms,
                        .is_two_phase = request.enable2_pc,
                        .keeps_prepared = request.keep_prepared_txn};
    if (request.producer_id != -1) command.expected = {ProducerId{request.producer_id}, request.producer_epoch};
    co_return co_await ctx.services().get<BrokerServices>().transactions.init_producer_id(command);
  }
  ProducerIds& ids = ctx.services().get<BrokerServices>().producer_ids;
  if (const auto ready = ids.try_next()) co_return ProducerGrant{ErrorCode::NONE, {*ready, 0}};
  const auto id = co_await call(*ctx.services().shards.front(), [&ids] { return ids.next(); });
  if (!id) co_return ProducerGrant{to_wire(id.error())};
  co_return ProducerGrant{ErrorCode::NONE, {*id, 0}};
}

}  // namespace

// InitProducerId (API key 22): returns a new id for an idempotent producer, or the next epoch of a transactional id,
// which fences its earlier producers (KIP-98).  Versions 0-5; a producer names its last epoch since 3 (KIP-360).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const ProducerGrant granted = co_await grant(ctx, request);
  Response response;
  response.error_code = for_client(granted.error, ctx.api_version >= kFirstWithFenced);
  response.producer_id = granted.producer.id.value;
  response.producer_epoch = granted.producer.epoch;
  co_return response;
}

Api api() {
  Api api = make_api<handle>(Listeners::broker);
  api.version_max = 5;
  api.has_unstable_version = true;  // Two-phase commit (KIP-939).
  return api;
}

}  // namespace muir::server::init_producer_id_handler
