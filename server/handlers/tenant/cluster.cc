// DescribeQuorum and UpdateFeatures for tenants.  Tools call them for any cluster, and they show and change nothing of
// the real controllers.
#include "server/handlers/tenant/ordinary_handler.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/describe_quorum_request.h"
#include "wire/schema/describe_quorum_response.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The only voter is the broker that Metadata names as the controller.  Its log is empty, because the offsets of the
// real one would show how active the other tenants are.
Task<wire::DescribeQuorumResponse> describe_quorum(RequestContext& ctx, const wire::DescribeQuorumRequest& request) {
  wire::DescribeQuorumResponse response;
  if (!ctx.may_access_cluster()) {
    response.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    co_return response;
  }
  const std::int32_t voter = ListenerView(ctx.image(), ctx.session().listener_name).any_alive_broker();
  for (const auto& topic : request.topics) {
    auto& described = response.topics.emplace_back();
    described.topic_name = topic.topic_name;
    const bool is_metadata_log = ctx.session().tenant->to_client(topic.topic_name) == "__cluster_metadata";
    for (const auto& wanted : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      auto& partition = described.partitions.emplace_back();
      partition.partition_index = wanted.partition_index;
      const bool exists = is_metadata_log && wanted.partition_index == 0;
      partition.error_code = exists ? ErrorCode::NONE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      partition.leader_id = exists ? voter : kNoNode.value;
      if (exists) partition.current_voters.push_back({.replica_id = voter});
    }
  }
  co_return response;
}

FeatureLevel level_of(const FeaturesImage& features, std::string_view name) {
  return name == kMetadataVersionFeature ? features.metadata_version().value_or(0) : features.level_of(name);
}

// As in Kafka, an update to the level that a feature has succeeds.
Task<wire::UpdateFeaturesResponse> update_features(RequestContext& ctx, const wire::UpdateFeaturesRequest& request) {
  wire::UpdateFeaturesResponse response;
  response.error_message.reset();
  if (!ctx.may_access_cluster()) {
    not_authorized(ctx, ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission.").set_in(response);
    co_return response;
  }
  for (const auto& update : request.feature_updates) {
    if (update.max_version_level != level_of(ctx.image().features, update.feature)) {
      response.results.clear();
      ApiErrorView{ErrorCode::INVALID_UPDATE_VERSION, "Only the operator of this cluster can change its features."}
          .set_in(response);
      co_return response;
    }
    if (ctx.api_version <= 1) response.results.push_back({.feature = update.feature, .error_message = std::nullopt});
  }
  co_return response;
}

}  // namespace

std::vector<Api> tenant_cluster_apis() {
  return {make_api<describe_quorum>(Listeners::broker), make_api<update_features>(Listeners::broker)};
}

}  // namespace muir::server
