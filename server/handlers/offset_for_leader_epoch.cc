#include <deque>

#include "server/broker/services/broker_services.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/offset_for_leader_epoch_request.h"
#include "wire/schema/offset_for_leader_epoch_response.h"

namespace muir::server::offset_for_leader_epoch_handler {
namespace {

using wire::ErrorCode;
using Request = wire::OffsetForLeaderEpochRequest;
using Response = wire::OffsetForLeaderEpochResponse;

struct Lookup {
  PartitionKey key;
  Request::OffsetForLeaderPartition requested;
  Response::EpochEndOffset& result;
};

Task<void> look_up(Result<std::shared_ptr<Partition>> partition, Lookup& lookup) {
  if (!partition) {
    lookup.result.error_code = to_wire(partition.error());
    co_return;
  }
  std::optional<Epoch> current;
  if (lookup.requested.current_leader_epoch >= 0) current = Epoch{lookup.requested.current_leader_epoch};
  const auto end = (*partition)->reader().epoch_end_offset(current, Epoch{lookup.requested.leader_epoch}, true);
  if (!end) {
    lookup.result.error_code = to_wire(end.error());
    co_return;
  }
  lookup.result.leader_epoch = end->epoch.value;
  lookup.result.end_offset = end->end_offset.value;
}

}  // namespace

// OffsetForLeaderEpoch (API key 23): returns where an epoch ends in the leader's log, so that a consumer or a replica
// can detect that its records were truncated (KIP-320).  Versions 2-4.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const bool is_broker = ctx.may_see(auth::Operation::CLUSTER_ACTION, auth::kCluster);
  Response response;
  response.topics.reserve(request.topics.size());  // The lookups refer to the partitions of the topics.
  std::deque<Lookup> lookups;
  std::vector<Lookup*> work;
  for (const auto& request_topic : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(request_topic.topic);
    if (!is_broker) co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, name.name);
    const bool is_allowed = is_broker || ctx.may_access_topic(name);
    const TopicImage* topic = is_allowed ? ctx.image().topics.find(name) : nullptr;
    auto& of_topic = response.topics.emplace_back();
    of_topic.topic = request_topic.topic;
    of_topic.partitions.reserve(request_topic.partitions.size());
    for (const auto& requested : request_topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      auto& result = of_topic.partitions.emplace_back();
      result.partition = requested.partition;
      if (!is_allowed) {
        result.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      } else if (const auto key = find_partition(topic, requested.partition)) {
        work.push_back(&lookups.emplace_back(Lookup{*key, requested, result}));
      } else {
        result.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      }
    }
  }
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(work), look_up);

  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::offset_for_leader_epoch_handler
