#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/offset_committer.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/handlers/steps/verification.h"
#include "server/request/serve.h"
#include "wire/schema/txn_offset_commit_request.h"
#include "wire/schema/txn_offset_commit_response.h"

namespace muir::server::txn_offset_commit_handler {
namespace {

using wire::ErrorCode;
using Request = wire::TxnOffsetCommitRequest;
using Response = wire::TxnOffsetCommitResponse;
using Committer = OffsetCommitter<Request, Response>;

constexpr std::int16_t kFirstWithLoadInProgress = 2;
constexpr std::int16_t kFirstWithAbortable = 4;
constexpr std::int16_t kFirstOfTransactionsV2 = 5;
constexpr std::int16_t kFirstWithTopicIds = 6;  // KIP-1319, which also adds GROUP_ID_NOT_FOUND.

// All tenants share the partitions of __consumer_offsets, and a partition trusts a producer id that has an open
// transaction there.  So the coordinator first has to confirm that the id is that of the tenant's transactional id.
Task<ErrorCode> check_owner(RequestContext& ctx, TransactionalProducer who, PartitionId index) {
  who.version = TransactionVersion::v0;  // Verifies, and adds nothing.
  const PartitionSet partitions{{kOffsetsTopic.name, index.value}};
  const PartitionErrors errors =
      co_await ctx.services().get<BrokerServices>().transactions.ask_coordinator(who, partitions);
  switch (const ErrorCode error = errors.begin()->second) {
    // The coordinator returns these only after it has compared the id.
    case ErrorCode::PRODUCER_FENCED:
    case ErrorCode::INVALID_PRODUCER_EPOCH:
    case ErrorCode::CONCURRENT_TRANSACTIONS:
    case ErrorCode::TRANSACTION_ABORTABLE:
    case ErrorCode::UNKNOWN_PRODUCER_ID:
    case ErrorCode::INVALID_TXN_STATE:
      co_return ErrorCode::NONE;
    case ErrorCode::NETWORK_EXCEPTION:
    case ErrorCode::NOT_COORDINATOR:
      co_return ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    default:
      co_return error;
  }
}

// Verifies the group's partition of __consumer_offsets, then commits.
Task<PartitionCodes> commit(RequestContext& ctx, const Request& request, Committer& committer) {
  if (request.group_id.empty()) co_return PartitionCodes{ErrorCode::INVALID_GROUP_ID};
  const TransactionalProducer who{
      request.transactional_id,
      {ProducerId{request.producer_id}, request.producer_epoch},
      ctx.api_version >= kFirstOfTransactionsV2 ? TransactionVersion::v2 : TransactionVersion::v0};
  const GroupCoordinator& groups = ctx.services().get<BrokerServices>().groups;
  const PartitionId index = groups.partition_of(ctx.image(), request.group_id);
  if (ctx.session().tenant != nullptr) {
    const ErrorCode error = co_await check_owner(ctx, who, index);
    if (error != ErrorCode::NONE) co_return PartitionCodes{error};
  }
  const ProducerIdAndEpoch stored{groups.stored_producer_id(who.transactional_id, who.producer.id), who.producer.epoch};
  if (!is_verified(ctx, who.version)) co_return co_await committer.commit(InTransaction{stored});

  const auto key = find_partition(ctx.image().topics.find(kOffsetsTopic.view()), index.value);
  if (!key) co_return PartitionCodes{ErrorCode::COORDINATOR_NOT_AVAILABLE};
  TransactionalWrite write{*key, kOffsetsTopic.name};
  write.stored_id = stored.id;
  std::vector<TransactionalWrite*> writes{&write};
  co_await verify_writes(ctx, who, ctx.api_version >= kFirstWithAbortable, std::move(writes));
  // Clients would take NETWORK_EXCEPTION for a failure of their own connection.
  if (write.error == ErrorCode::NETWORK_EXCEPTION) co_return PartitionCodes{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  if (write.error != ErrorCode::NONE) co_return PartitionCodes{as_coordinator_error(write.error)};
  // If the tenant has got its salt meanwhile, a marker may have missed the guard.
  if (groups.stored_producer_id(who.transactional_id, who.producer.id) != stored.id)
    co_return PartitionCodes{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS};
  const InTransaction transaction{stored, write.checks};
  co_return co_await committer.commit(transaction);
}

}  // namespace

// TxnOffsetCommit (API key 28): stores offsets of a group that count only when the transaction commits.  Versions 0-6;
// members since 3 (KIP-447), without AddOffsetsToTxn since 5 (KIP-890), topic ids since 6.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Committer committer(ctx, request, ctx.api_version >= kFirstWithTopicIds);
  if (!ctx.may_access_transaction(request.transactional_id))
    co_return committer.refuse(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  if (!ctx.may_access_group(StoredGroupView(request.group_id)))
    co_return committer.refuse(ErrorCode::GROUP_AUTHORIZATION_FAILED);
  committer.command().is_transactional = true;
  committer.command().knows_missing_groups = ctx.api_version >= kFirstWithTopicIds;
  co_await committer.admit_partitions();
  PartitionCodes codes;
  if (!committer.command().topics.empty()) codes = co_await commit(ctx, request, committer);
  if (codes.error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS && ctx.api_version < kFirstWithLoadInProgress)
    codes.error = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  co_return co_await committer.respond(codes);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::txn_offset_commit_handler
