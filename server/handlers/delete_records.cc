#include <algorithm>
#include <deque>

#include "server/broker/services/broker_services.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/deletion_requests.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"

namespace muir::server::delete_records_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DeleteRecordsRequest;
using Response = wire::DeleteRecordsResponse;

struct Deletion {
  PartitionKey key;
  Offset offset{};
  Response::DeleteRecordsPartitionResult& result;
};

Task<void> delete_one(Result<std::shared_ptr<Partition>> partition, Deletion& deletion, Instant noted_at,
                      Instant deadline) {
  if (!partition) {
    deletion.result.error_code = to_wire(partition.error());
    co_return;
  }
  const auto low_watermark = co_await (*partition)->upkeep().delete_records(deletion.offset, deadline, noted_at);
  if (low_watermark) {
    deletion.result.low_watermark = low_watermark->value;
  } else {
    deletion.result.error_code = to_wire(low_watermark.error());
  }
}

ErrorCode admit(RequestContext& ctx, StoredTopicView name, const std::optional<PartitionKey>& key) {
  if (!ctx.may_access_topic(name)) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  if (!key) return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  if (find_guarded_topic(name.name) != nullptr) return ErrorCode::POLICY_VIOLATION;
  return is_internal_topic(name) ? ErrorCode::INVALID_TOPIC_EXCEPTION : ErrorCode::NONE;
}

}  // namespace

// DeleteRecords (API key 21): deletes the records of partitions before the given offsets (KIP-107).  Versions 0-2.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  response.topics.reserve(request.topics.size());  // The deletions refer to the partitions of the topics.
  std::deque<Deletion> deletions;
  std::vector<Deletion*> work;
  std::set<Uuid> topics;
  for (const auto& request_topic : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(request_topic.name);
    auto& of_topic = response.topics.emplace_back();
    of_topic.name = request_topic.name;
    of_topic.partitions.reserve(request_topic.partitions.size());
    const bool is_protected = !is_repartition_topic(name.name) && ctx.image().topics.find(name) != nullptr &&
                              protection_of(ctx.image(), name.name);
    for (const auto& request_partition : request_topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      const auto key = find_partition(ctx.image().topics.find(name), request_partition.partition_index);
      auto& result = of_topic.partitions.emplace_back();
      result.partition_index = request_partition.partition_index;
      result.low_watermark = -1;
      result.error_code = admit(ctx, name, key);
      if (result.error_code == ErrorCode::NONE && is_protected) result.error_code = ErrorCode::POLICY_VIOLATION;
      if (result.error_code != ErrorCode::NONE) continue;
      work.push_back(&deletions.emplace_back(Deletion{*key, Offset{request_partition.offset}, result}));
      topics.insert(key->topic_id);
    }
  }
  const Instant noted_at = ctx.services().clock.now();
  const bool is_prepared = co_await prepare_to_delete_records(ctx, std::move(topics));
  if (!is_prepared)
    for (Deletion* const one : std::exchange(work, {})) one->result.error_code = ErrorCode::REQUEST_TIMED_OUT;
  const Instant deadline = ctx.services().clock.now() + std::chrono::milliseconds(std::max(request.timeout_ms, 0));
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(work),
                   [noted_at, deadline](auto partition, Deletion& deletion) {
                     return delete_one(std::move(partition), deletion, noted_at, deadline);
                   });

  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::delete_records_handler
