#include "server/handlers/steps/share_request.h"
#include "server/request/serve.h"
#include "wire/schema/share_acknowledge_request.h"
#include "wire/schema/share_acknowledge_response.h"

namespace muir::server::share_acknowledge_handler {

// ShareAcknowledge (API key 79): accepts, releases, rejects or renews records that a member of a share group has
// acquired (KIP-932), and may close its session.  Versions 1-2; renewal since 2 (KIP-1222).
Task<wire::ShareAcknowledgeResponse> handle(RequestContext& ctx, const wire::ShareAcknowledgeRequest& request) {
  using wire::ErrorCode;
  wire::ShareAcknowledgeResponse response;
  response.error_code = admit_share_member(ctx, request.group_id, request.member_id);
  if (response.error_code == ErrorCode::NONE && has_too_many_partitions(request))
    response.error_code = ErrorCode::INVALID_REQUEST;
  if (response.error_code != ErrorCode::NONE) co_return response;
  SharePartitions& shares = share_partitions(ctx);
  const auto session = share_session_of(ctx, *request.group_id, *request.member_id, request.share_session_epoch);
  response.error_code = shares.sessions().begin_acknowledge(session);
  if (response.error_code != ErrorCode::NONE) co_return response;

  const DeliveryRules rules = shares.settings_of(session.group_id).rules;
  std::vector<AcknowledgeItem> items = acknowledgements_of(request);
  co_await acknowledge_records(ctx, session, rules, request.is_renew_ack, items);
  if (session.epoch == kFinalShareEpoch) co_await shares.clean_up(shares.sessions().close(session));

  response.acquisition_lock_timeout_ms = static_cast<std::int32_t>(rules.lock_duration.count());
  SharePartitionResponses responses(ctx, response);
  for (AcknowledgeItem& item : items) {
    auto& partition = responses.with_error(item.key, item.result.error);
    if (!item.result.message.empty()) partition.error_message = ctx.keep(std::move(item.result.message));
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::share_acknowledge_handler
