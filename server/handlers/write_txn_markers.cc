#include <deque>
#include <map>
#include <tuple>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::server::write_txn_markers_handler {
namespace {

using wire::ErrorCode;
using Request = wire::WriteTxnMarkersRequest;
using Response = wire::WriteTxnMarkersResponse;

// The response has one result for each producer, topic and partition: that of its last marker in the request.
using Place = std::tuple<std::int64_t, std::string_view, std::int32_t>;
using Results = std::map<Place, const MarkerWrite*>;

std::string_view tenant_prefix_of(const Request::WritableTxnMarker& marker) {
  return as_text(marker.unknown_tagged_fields.find(kMarkerTenantTag).value_or(ByteView()));
}

TransactionMarker marker_of(const Request::WritableTxnMarker& marker) {
  return {{ProducerId{marker.producer_id}, marker.producer_epoch},
          marker.transaction_result,
          Epoch{marker.coordinator_epoch},
          static_cast<TransactionVersion>(marker.transaction_version),
          tenant_prefix_of(marker)};
}

Task<Response> respond(RequestContext& ctx, const Results& results) {
  Response response;
  for (const auto& [place, write] : results) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const auto& [producer_id, topic, index] = place;
    if (response.markers.empty() || response.markers.back().producer_id != producer_id)
      response.markers.push_back({.producer_id = producer_id});
    auto& topics = response.markers.back().topics;
    if (topics.empty() || topics.back().name != topic) topics.push_back({.name = topic});
    topics.back().partitions.push_back({.partition_index = index, .error_code = write->error});
  }
  co_return response;
}

}  // namespace

// WriteTxnMarkers (API key 27): ends transactions in partitions that this broker leads.  It comes from a coordinator,
// or from an operator who aborts a hanging transaction (KIP-664).  Versions 1-2; the transaction version since 2
// (KIP-1228).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const bool may = ctx.may_see(auth::Operation::ALTER, auth::kCluster) || ctx.may_access_cluster();
  if (may) ctx.throttle = nullptr;  // Client quotas do not apply to coordinators.
  const ErrorCode refusal = may ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  // No limit of a tenant may block the end of a transaction.  So it gets one marker for each, and no others.
  const bool is_of_tenant = ctx.session().tenant != nullptr;
  std::deque<MarkerWrite> writes;
  std::vector<MarkerWrite*> admitted;
  Results results;
  for (const auto& marker : request.markers) {
    for (const auto& topic : marker.topics) {
      const TopicImage* const image = may ? ctx.image().topics.find(StoredTopicView(topic.name)) : nullptr;
      for (const std::int32_t index : topic.partition_indexes) {
        if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
        const auto key = find_partition(image, index);
        const Place place{marker.producer_id, topic.name, index};
        if (is_of_tenant && results.contains(place)) continue;
        writes.push_back(
            {marker_of(marker), key.value_or(PartitionKey{}), topic.name == kOffsetsTopic.name, refusal, is_of_tenant});
        results[place] = &writes.back();
        if (key) admitted.push_back(&writes.back());
      }
    }
  }
  co_await ctx.services().get<BrokerServices>().transactions.markers().write(std::move(admitted));
  co_return co_await respond(ctx, results);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::write_txn_markers_handler
