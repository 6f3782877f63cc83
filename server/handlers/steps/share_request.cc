#include "server/handlers/steps/share_request.h"

#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::size_t kMemberIdBytesMax = 36;

ErrorCode admit_acknowledgement(RequestContext& ctx, const AcknowledgeItem& item, bool is_renew_ack) {
  const TopicImage* const topic = ctx.find_topic(item.key.topic_id);
  if (topic == nullptr) return ErrorCode::UNKNOWN_TOPIC_ID;
  if (!are_well_formed(item.acknowledgements, is_renew_ack)) return ErrorCode::INVALID_REQUEST;
  return admit_share_partition(ctx, *topic, item.key.partition);
}

}  // namespace

SharePartitions& share_partitions(RequestContext& ctx) {
  return *ctx.services().get<BrokerServices>().shares.partitions;
}

ErrorCode admit_share_member(RequestContext& ctx, std::optional<std::string_view> group_id,
                             std::optional<std::string_view> member_id) {
  if (!has_share_groups(ctx.image())) return ErrorCode::UNSUPPORTED_VERSION;
  if (!group_id) return ErrorCode::INVALID_REQUEST;
  if (!ctx.may_access_group(StoredGroupView(*group_id))) return ErrorCode::GROUP_AUTHORIZATION_FAILED;
  if (!member_id || member_id->empty() || member_id->size() > kMemberIdBytesMax) return ErrorCode::INVALID_REQUEST;
  return ErrorCode::NONE;
}

ErrorCode admit_share_partition(RequestContext& ctx, const TopicImage& topic, PartitionId partition) {
  if (!ctx.may_access_topic(topic.name) || topic.name == kTenantsTopic) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  return topic.partition(partition) == nullptr ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::NONE;
}

ShareSessionRequest share_session_of(RequestContext& ctx, std::string_view group_id, std::string_view member_id,
                                     std::int32_t epoch) {
  ShareSessionRequest session{group_id, member_id, epoch, ctx.session().connection_id};
  if (const Tenant* const tenant = ctx.session().tenant) session.tenant = tenant->name();
  session.payer = ctx.session().tenant;
  return session;
}

ShareAccess share_access_of(RequestContext& ctx) {
  const Session& session = ctx.session();
  ShareAccess access{session.principal.to_string(), session.client_host, ctx.access_image().acls.index().version()};
  access.acls_version += verdicts_version(ctx);
  if (session.tenant != nullptr) access.tenant = session.tenancy->tenant;
  access.is_audited = ctx.services().audit.wants_allowed(session.tenant);
  return access;
}

Task<void> acknowledge_records(RequestContext& ctx, const ShareSessionRequest& session, const DeliveryRules& rules,
                               bool is_renew_ack, std::vector<AcknowledgeItem>& items) {
  for (AcknowledgeItem& item : items) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    item.result.error = admit_acknowledgement(ctx, item, is_renew_ack);
  }
  const auto is_admitted = [](const AcknowledgeItem& item) { return item.result.error == ErrorCode::NONE; };
  const auto has_work = [&](const AcknowledgeItem& item) {
    return is_admitted(item) && !item.acknowledgements.empty();
  };
  if (std::ranges::none_of(items, has_work)) std::erase_if(items, is_admitted);
  co_await share_partitions(ctx).acknowledge(session, rules, items);
}

}  // namespace muir::server
