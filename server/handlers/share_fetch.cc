#include <algorithm>

#include "server/handlers/steps/share_request.h"
#include "server/request/request_audit.h"
#include "server/request/serve.h"
#include "server/request/verdicts.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/schema/share_fetch_request.h"
#include "wire/schema/share_fetch_response.h"

namespace muir::server::share_fetch_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ShareFetchRequest;
using Response = wire::ShareFetchResponse;
using Responses = SharePartitionResponses<Response>;

constexpr std::int8_t kBatchOptimized = 0;
constexpr std::int8_t kRecordLimit = 1;
constexpr std::chrono::milliseconds kCloseCheckInterval{250};

bool has_acknowledgements(const Request& request) {
  return std::ranges::any_of(request.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& one) { return !one.acknowledgement_batches.empty(); });
  });
}

ErrorCode admit(RequestContext& ctx, const Request& request) {
  if (const auto error = admit_share_member(ctx, request.group_id, request.member_id); error != ErrorCode::NONE)
    return error;
  const bool fetches =
      request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 || request.max_wait_ms != 0;
  if ((request.is_renew_ack && fetches) || has_too_many_partitions(request)) return ErrorCode::INVALID_REQUEST;
  if (request.share_session_epoch == kInitialShareEpoch && has_acknowledgements(request))
    return ErrorCode::INVALID_REQUEST;
  const bool is_known_mode =
      request.share_acquire_mode == kBatchOptimized || request.share_acquire_mode == kRecordLimit;
  return is_known_mode ? ErrorCode::NONE : ErrorCode::UNKNOWN_SERVER_ERROR;  // As in Kafka.
}

ShareSessions::Outcome update_session(RequestContext& ctx, const Request& request, const ShareSessionRequest& session) {
  std::vector<SessionPartition> added;
  for (const auto& topic : request.topics) {
    const bool is_known = ctx.find_topic(topic.topic_id) != nullptr;
    for (const auto& partition : topic.partitions)
      added.push_back({{topic.topic_id, PartitionId{partition.partition_index}}, is_known, true});
  }
  std::vector<PartitionKey> forgotten;
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      if (forgotten.size() > kSharePartitionsPerRequestMax) return {ErrorCode::INVALID_REQUEST};
      forgotten.push_back({topic.topic_id, PartitionId{partition}});
    }
  }
  return share_partitions(ctx).sessions().begin_fetch(session, added, forgotten, share_access_of(ctx));
}

// Delays the refusal of a session, so that the client does not repeat its request at once.
Task<void> pause_until(RequestContext& ctx, Instant deadline) {
  const Clock& clock = ctx.services().clock;
  while (clock.now() < deadline && !ctx.session().is_closed)
    co_await sleep_until(std::min<Instant>(deadline, clock.now() + kCloseCheckInterval));
}

ShareFetchQuery query_of(RequestContext& ctx, const Request& request) {
  ShareFetchQuery query{*request.group_id};
  query.acquire = {*request.member_id, request.max_records, request.batch_size,
                   request.share_acquire_mode == kRecordLimit};
  query.settings = share_partitions(ctx).settings_of(query.group_id);
  query.max_bytes = std::min<std::int64_t>({request.max_bytes, ctx.services().config.fetch_max_bytes,
                                            fetch_bytes_max(ctx), ctx.session().held_records_bytes_max});
  query.min_bytes = std::min<std::int64_t>(request.min_bytes, query.max_bytes);
  query.deadline = ctx.services().clock.now() + std::chrono::milliseconds(request.max_wait_ms);
  query.payer = ctx.session().tenant;
  return query;
}

ErrorCode admit(RequestContext& ctx, const SessionPartition& partition) {
  if (const TopicImage* const topic = ctx.find_topic(partition.key.topic_id))
    return admit_share_partition(ctx, *topic, partition.key.partition);
  return partition.was_known ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::UNKNOWN_TOPIC_ID;
}

Task<void> load_read_verdict(RequestContext& ctx, const SessionPartition& partition) {
  co_await load_topic_verdict(ctx, auth::Operation::READ, partition.key.topic_id);
}

Task<void> fetch_records(RequestContext& ctx, const ShareFetchQuery& query, SessionFetch& fetch) {
  if (ctx.session().is_closed) co_return;
  const auto cancellation = std::make_shared<FetchCancellation>();
  ctx.session().waiting_fetch = cancellation;
  co_await share_partitions(ctx).fetch(query, fetch, *cancellation);
  ctx.session().waiting_fetch = nullptr;
}

void add_records(RequestContext& ctx, const ShareFetchItem& item, Response::PartitionData& partition) {
  if (item.acquired.empty()) return;
  partition.records = wire::Records::external(item.records.size_bytes, ctx.add_slice(item.records));
  if (const TopicImage* const topic = is_staff(ctx) ? ctx.find_topic(item.key.topic_id) : nullptr)
    audit_staff_read(ctx, topic->name.name);
  count_event(item.key.topic_id, TopicEvent::bytes_out, item.records.size_bytes);
  for (const auto& [offsets, delivery_count] : item.acquired)
    partition.acquired_records.push_back({offsets.first.value, offsets.end.value - 1, delivery_count});
}

// A response omits the partitions that have nothing new.
Task<void> add_fetched(RequestContext& ctx, const SessionFetch& fetch, Responses& responses) {
  for (const auto& entry : fetch.items()) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const ShareFetchItem& item = entry.second;
    if (ctx.measures != nullptr && ctx.find_topic(item.key.topic_id) != nullptr) {
      count_event(item.key.topic_id, TopicEvent::share_fetches);
      if (item.error != ErrorCode::NONE) count_event(item.key.topic_id, TopicEvent::failed_share_fetches);
    }
    const bool is_first_success = item.must_respond && item.next_offset != kNoOffset;
    if (item.error != ErrorCode::NONE || !item.acquired.empty() || is_first_success)
      add_records(ctx, item, responses.with_error(item.key, item.error));
  }
}

void add_acknowledged(RequestContext& ctx, std::vector<AcknowledgeItem>& items, Responses& responses) {
  for (AcknowledgeItem& item : items) {
    auto& partition = responses.of(item.key);
    partition.acknowledge_error_code = item.result.error;
    if (!item.result.message.empty()) partition.acknowledge_error_message = ctx.keep(std::move(item.result.message));
  }
}

// A client above its quota still gets its records, because they are locked and their delivery is counted.
Task<void> charge_quotas(RequestContext& ctx, const Response& response) {
  wire::Writer writer;
  const auto encoded = wire::encode(writer, ctx.api_version, response);
  constexpr std::size_t kSizeBytes = 4;
  ctx.throttle_time_ms = co_await throttle_fetched(ctx, encoded ? writer.size() + kSizeBytes : 0);
  ctx.is_counted = true;
}

}  // namespace

// ShareFetch (API key 78): applies the acknowledgements of a member of a share group, and then acquires records for it
// (KIP-932).  Versions 1-2; acquire modes (KIP-1206) and renewal (KIP-1222) since 2.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  response.error_code = admit(ctx, request);
  if (response.error_code != ErrorCode::NONE) co_return response;
  SharePartitions& shares = share_partitions(ctx);
  const ShareFetchQuery query = query_of(ctx, request);
  const auto session = share_session_of(ctx, *request.group_id, *request.member_id, request.share_session_epoch);
  ShareSessions::Outcome updated = update_session(ctx, request, session);
  co_await shares.clean_up(std::move(updated.cleanup));
  response.error_code = updated.error;
  if (updated.error == ErrorCode::SHARE_SESSION_LIMIT_REACHED) co_await pause_until(ctx, query.deadline);
  if (updated.error != ErrorCode::NONE) co_return response;

  std::vector<AcknowledgeItem> acknowledged;
  if (has_acknowledgements(request)) {
    acknowledged = acknowledgements_of(request);
    co_await acknowledge_records(ctx, session, query.settings.rules, request.is_renew_ack, acknowledged);
  }
  Responses responses(ctx, response);
  if (session.epoch == kFinalShareEpoch) {
    co_await shares.clean_up(shares.sessions().close(session));
  } else if (!request.is_renew_ack) {
    SessionFetch fetch(std::move(updated.partitions), std::move(updated.turn),
                       [&ctx](const SessionPartition& partition) { return admit(ctx, partition); });
    if (ctx.verdicts != nullptr)
      fetch.before_admission = [&ctx](const SessionPartition& one) { return load_read_verdict(ctx, one); };
    co_await fetch_records(ctx, query, fetch);
    fetch.end();
    co_await add_fetched(ctx, fetch, responses);
  }
  add_acknowledged(ctx, acknowledged, responses);
  response.acquisition_lock_timeout_ms = static_cast<std::int32_t>(query.settings.rules.lock_duration.count());
  if (ctx.throttle != nullptr && has_quota_for_fetch(ctx)) co_await charge_quotas(ctx, response);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::share_fetch_handler
