#include "server/handlers/old_versions/old_versions.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/handlers/old_versions/old_exchange.h"
#include "server/handlers/steps/offset_committer.h"
#include "server/request/old_clients.h"
#include "wire/codec/any_message.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using enum wire::ApiKey;

// Only old brokers have used the removed versions of other APIs.
constexpr wire::ApiKey kWithOldVersions[] = {PRODUCE,
                                             FETCH,
                                             LIST_OFFSETS,
                                             OFFSET_COMMIT,
                                             OFFSET_FETCH,
                                             CREATE_TOPICS,
                                             DELETE_TOPICS,
                                             DESCRIBE_ACLS,
                                             CREATE_ACLS,
                                             DELETE_ACLS,
                                             DESCRIBE_CONFIGS,
                                             ALTER_REPLICA_LOG_DIRS,
                                             DESCRIBE_LOG_DIRS,
                                             CREATE_DELEGATION_TOKEN,
                                             RENEW_DELEGATION_TOKEN,
                                             EXPIRE_DELEGATION_TOKEN,
                                             DESCRIBE_DELEGATION_TOKEN};

// Version 0 of both requests keeps offsets in ZooKeeper.  Returns false for other requests.
bool refuse_offsets_in_zookeeper(wire::AnyMessage& request, wire::AnyMessage& response) {
  constexpr auto kError = wire::ErrorCode::UNSUPPORTED_VERSION;
  if (const auto* const commit = request.as<wire::OffsetCommitRequest>()) {
    for (const auto& topic : commit->topics) {
      auto& refused = response.as<wire::OffsetCommitResponse>()->topics.emplace_back();
      refused.name = topic.name;
      for (const auto& partition : topic.partitions) refused.partitions.push_back({partition.partition_index, kError});
    }
    return true;
  }
  const auto* const fetch = request.as<wire::OffsetFetchRequest>();
  if (fetch == nullptr) return false;
  for (const auto& topic : fetch->topics.value()) {
    auto& refused = response.as<wire::OffsetFetchResponse>()->topics.emplace_back();
    refused.name = topic.name;
    for (const std::int32_t index : topic.partition_indexes)
      refused.partitions.push_back({.partition_index = index, .committed_offset = -1, .error_code = kError});
  }
  return true;
}

// Later versions have no commit time, so it goes into a tagged field.
void pass_commit_times(OldExchange& exchange, wire::OffsetCommitRequest& request) {
  exchange.ctx.api_version = wire::OffsetCommitRequest::table().flexible_from;
  for (auto& topic : request.topics) {
    for (auto& partition : topic.partitions) {
      const ByteView time = exchange.codec.removed_field(std::exchange(partition.committed_leader_epoch, -1));
      if (load_big_endian<std::int64_t>(time.data()) != kNoTimestamp)
        partition.unknown_tagged_fields.add(kCommitTimeTag, time);
    }
  }
}

// The codec writes the source in the place of is_default, which is always false in Kafka 3.9.
void clear_sources(wire::DescribeConfigsResponse& response) {
  for (auto& result : response.results)
    for (auto& config : result.configs) config.config_source = 0;
}

PendingResponse serve_by_codec(OldExchange& exchange, ByteView body) {
  const wire::ApiKey key = exchange.ctx.api_key;
  wire::AnyMessage request(*wire::find_request(key)), response(*wire::find_response(key));
  auto done = co_await exchange.decode(body, request.get());
  if (!done) co_return done.error();
  if (exchange.version > 0 || !refuse_offsets_in_zookeeper(request, response)) {
    if (auto* const commit = request.as<wire::OffsetCommitRequest>()) pass_commit_times(exchange, *commit);
    done = co_await exchange.call_current(request.get(), response.get());
    if (!done) co_return done.error();
    if (auto* const configs = response.as<wire::DescribeConfigsResponse>()) clear_sources(*configs);
  }
  co_return co_await exchange.encode(response.get());
}

// The audit log and the metrics get the client's version.
PendingResponse restore_version(OldExchange& exchange, PendingResponse finish) {
  auto response = co_await finish;
  exchange.ctx.api_version = exchange.version;
  co_return response;
}

Task<Result<PendingResponse>> begin_old(RequestContext& ctx, ByteView body) {
  note_old_client(ctx, wire::name(ctx.api_key), ctx.api_version);
  const auto exchange = std::make_shared<OldExchange>(ctx, ctx.api_version);
  ctx.keep_alive(exchange);
  ctx.api_version = wire::find_request(ctx.api_key)->versions.min;
  if (ctx.api_key == PRODUCE) {
    auto begun = co_await begin_old_produce(*exchange, body);
    if (!begun) co_return begun.error();
    co_return restore_version(*exchange, std::move(*begun));
  }
  auto* serve = serve_by_codec;
  if (ctx.api_key == FETCH) serve = serve_old_fetch;
  if (ctx.api_key == LIST_OFFSETS) serve = serve_old_list_offsets;
  co_return restore_version(*exchange, serve(*exchange, body));
}

}  // namespace

void add_old_versions(std::vector<Api>& apis) {
  for (Api& api : apis)
    if (std::ranges::count(kWithOldVersions, api.key) > 0) api.begin_old = begin_old;
}

}  // namespace muir::server
