#include <map>
#include <memory>

#include <boost/container/small_vector.hpp>

#include "server/broker/registry/schema_validation.h"
#include "server/broker/services/broker_services.h"
#include "server/errors/api_error.h"
#include "server/errors/handler_errc.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/current_leader.h"
#include "server/handlers/steps/fan_out.h"
#include "server/handlers/steps/link_requests.h"
#include "server/handlers/steps/tenant_appends.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/handlers/steps/verification.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/system_topics.h"
#include "server/request/api_table.h"
#include "server/request/client_names.h"
#include "server/request/large_request.h"
#include "server/request/request_measures.h"
#include "server/request/services.h"
#include "server/request/throttle.h"
#include "server/request/transactional_records.h"
#include "server/runtime/log.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/tenant/tenant.h"
#include "storage/log/batches/record_analysis.h"
#include "wire/base/pooled.h"
#include "wire/base/task_group.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"
#include "wire/record/batch.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server::produce_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ProduceRequest;
using Response = wire::ProduceResponse;

constexpr std::int16_t kAllInSync = -1;
constexpr std::int16_t kNoResponse = 0;
constexpr std::int16_t kLeaderOnly = 1;
constexpr std::int16_t kFirstVersionWithAbortable = 11;
constexpr std::int16_t kFirstVersionOfTransactionsV2 = 12;
constexpr std::int16_t kFirstVersionWithTopicIds = 13;

constexpr std::size_t kPieceBytes = 256 << 10;     // Written in some 100 microseconds.
constexpr std::size_t kWriteCallBytes = 16 << 10;  // One write call costs as much as so many bytes.

// A tenant's new producers are counted when their records are queued.  Its requests run ahead of that count only with
// few partitions each, and while its budget has room for all that a connection can have in progress.
constexpr std::size_t kUncountedWritesMax = 32;
constexpr std::size_t kUncountedWritesOfConnectionMax = 1024;

// One partition of the request: its records, and then the result of appending them.
struct Write {
  PartitionKey key;
  const TopicImage* topic = nullptr;
  std::int32_t index = 0;
  ErrorCode error = ErrorCode::NONE;
  QueuedAppend queued;
  TenantUsage* usage = nullptr;   // Null without a tenant.
  bool has_new_producer = false;  // Only known if its tenant has little room.
  bool is_queued = false;         // Submitted to its partition, and not awaited yet.
  bool ends_piece = false;        // Its shard yields to the event loop after it has queued this one.
  bool is_delegated = false;      // Another shard uses the members above until Produce::delegated has ended.
};

struct TopicWrites {
  std::string_view name;
  Uuid topic_id;
  boost::container::small_vector<Write, 1> writes;
};

// The state of one request while it is processed.
struct Produce : Pooled {
  Request request;
  wire::ReplacedTexts replaced;  // Referenced by `request`.
  Translation names;             // Referenced by `request` and the response.
  boost::container::small_vector<TopicWrites, 1> topics;
  Instant deadline{};
  bool may_delegate = true;
  TaskGroup delegated;  // One call for each other shard that appends and acknowledges by itself.
};

// Refuses records that a client of this version never sends.  Kafka fails on null records; Muir returns INVALID_RECORD.
ErrorCode check_records(std::int16_t version, const wire::Records& records) {
  if (records.is_null) return ErrorCode::INVALID_RECORD;
  const auto rejection = storage::check_produced_records(records.bytes, version);
  return rejection ? to_wire(rejection->error) : ErrorCode::NONE;
}

// Returns whether the request has a transactional id that the client may use.  Transactional records require one
// (CVE-2018-17196).
bool may_transact(const RequestContext& ctx, const Request& request) {
  return request.transactional_id && ctx.may_access_transaction(*request.transactional_id);
}

// The checks are in Kafka's order: topic id, permission to write, existence of the partition, records, the
// transaction, acks.
ErrorCode admit_topic(const RequestContext& ctx, const TopicImage* topic, StoredTopicView name) {
  if (topic == nullptr && ctx.api_version >= kFirstVersionWithTopicIds) return ErrorCode::UNKNOWN_TOPIC_ID;
  return ctx.may_access_topic(name) ? ErrorCode::NONE : ErrorCode::TOPIC_AUTHORIZATION_FAILED;
}

ErrorCode admit(const RequestContext& ctx, const TopicImage* topic, const Request::PartitionProduceData& partition) {
  if (!find_partition(topic, partition.index)) return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  return check_records(ctx.api_version, partition.records);
}

ErrorCode admit_append(const RequestContext& ctx, const Request& request, StoredTopicView name) {
  const bool acks_are_valid = request.acks == kAllInSync || request.acks == kNoResponse || request.acks == kLeaderOnly;
  if (!acks_are_valid) return ErrorCode::INVALID_REQUIRED_ACKS;
  if (is_link_topic(name.name)) return ErrorCode::INVALID_TOPIC_EXCEPTION;
  // Only Kafka's own admin tools may write to internal topics.
  if (ctx.client_id == "__admin_client") return ErrorCode::NONE;
  // This stops a mistake such as a mirror.  ACLs stop an attacker.
  const SystemTopic* const system = find_guarded_topic(name.name);
  const bool is_reserved = system != nullptr && system->is_for_brokers_only && !ctx.client_id.starts_with("broker-");
  return is_reserved || is_internal_topic(name) ? ErrorCode::INVALID_TOPIC_EXCEPTION : ErrorCode::NONE;
}

// Checks the first batch of every partition.  Kafka does this before anything else, and fails the whole request if one
// of them is invalid.
std::optional<storage::RecordRejection> check_first_batches(const Request& request) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      if (partition.records.is_null) continue;
      if (auto refused = storage::check_first_batch(partition.records.bytes)) return refused;
    }
  }
  return std::nullopt;
}

// Gives every partition of the request the same error.
void refuse_all(Produce& produce, const ApiError& why) {
  produce.topics.clear();
  for (const auto& request_topic : produce.request.topic_data) {
    TopicWrites& of_topic = produce.topics.emplace_back(TopicWrites{request_topic.name, request_topic.topic_id, {}});
    for (const auto& partition : request_topic.partition_data) {
      Write& write = of_topic.writes.emplace_back();
      write.index = partition.index;
      write.error = why.code;
      write.queued.result.rejection.client_message = why.message;
    }
  }
}

Task<void> admit_all(RequestContext& ctx, Produce& produce) {
  const TopicsImage& topics = ctx.image().topics;
  for (const auto& request_topic : produce.request.topic_data) {
    const TopicImage* topic = request_topic.topic_id.is_zero() ? topics.find(StoredTopicView(request_topic.name))
                                                               : ctx.find_topic(request_topic.topic_id);
    const StoredTopicView name = topic == nullptr ? StoredTopicView(request_topic.name) : topic->name.view();
    TopicWrites& of_topic = produce.topics.emplace_back(TopicWrites{request_topic.name, request_topic.topic_id, {}});
    of_topic.writes.reserve(request_topic.partition_data.size());
    const ErrorCode of_whole = admit_topic(ctx, topic, name);
    for (const auto& partition : request_topic.partition_data) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      Write& write = of_topic.writes.emplace_back();
      write.topic = topic;
      write.index = partition.index;
      write.error = of_whole != ErrorCode::NONE ? of_whole : admit(ctx, topic, partition);
      if (write.error != ErrorCode::NONE) continue;
      write.key = {topic->id, PartitionId{partition.index}};
      // No other request uses the frame, so the offsets are assigned in place.
      write.queued.append.records = {const_cast<std::byte*>(partition.records.bytes.data()),
                                     partition.records.bytes.size()};
    }
  }
}

// Leaves out delegated writes.
std::vector<Write*> without_error(Produce& produce) {
  std::vector<Write*> writes;
  if (!produce.topics.empty()) writes.reserve(produce.topics.front().writes.size());
  for (TopicWrites& topic : produce.topics) {
    for (Write& write : topic.writes) {
      if (!write.is_delegated && write.error == ErrorCode::NONE) writes.push_back(&write);
    }
  }
  return writes;
}

Task<void> validate_all(RequestContext& ctx, Produce& produce) {
  SchemaValidation validation(ctx);
  for (Write* write : without_error(produce)) {
    const ValidationRules* const rules = ctx.image().configs.validation_of(write->topic->name.name);
    if (rules != nullptr)
      write->error =
          co_await validation.check(*write->topic, *rules, write->queued.append, write->queued.result.rejection);
  }
}

Task<void> look_for_producer(Result<std::shared_ptr<Partition>> partition, Write& write) {
  write.has_new_producer = partition && has_new_producer((*partition)->log(), write.queued.append.records);
  co_return;
}

// Applies the tenant's budget of state to the admitted writes.
Task<void> admit_tenant(RequestContext& ctx, const Tenant& tenant, Produce& produce) {
  std::vector<Write*> writes = without_error(produce);
  for (Write* write : writes) write->usage = tenant.usage().get();
  produce.may_delegate =
      writes.size() <= kUncountedWritesMax && has_room_for_producers(tenant, kUncountedWritesOfConnectionMax);
  if (produce.may_delegate || has_room_for_producers(tenant, writes.size())) co_return;
  co_await fan_out(ctx.services().get<BrokerServices>().replicas, writes, look_for_producer);
  std::erase_if(writes, [](const Write* write) { return !write->has_new_producer; });
  if (writes.empty()) co_return;
  const bool has_room = co_await wait_for_room_for_producers(ctx, writes.size(), produce.deadline);
  CpuAccount::enter(payer_of(ctx.session().throttle));
  if (has_room) co_return;
  for (Write* write : writes) {
    write->error = ErrorCode::POLICY_VIOLATION;
    write->queued.result.rejection.client_message = std::string(kNoRoomForProducers);
  }
}

// A batch whose leader has changed before its commit may be truncated, and the client sends it again.
void count_appends(RequestContext& ctx, const Produce& produce) {
  for (const TopicWrites& topic : produce.topics) {
    for (const Write& write : topic.writes) {
      if (write.error == ErrorCode::NOT_LEADER_OR_FOLLOWER || write.error == ErrorCode::KAFKA_STORAGE_ERROR) continue;
      count_append(ctx, write.queued.append.records.size(), write.queued.result.info);
    }
  }
}

// Old producers would not retry after the error of a coordinator, so it becomes NOT_ENOUGH_REPLICAS, as in Kafka.
void refuse_unverified(Write& write, ErrorCode error, TransactionVersion version) {
  const bool is_transient = error == ErrorCode::NETWORK_EXCEPTION || error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
                            error == ErrorCode::COORDINATOR_NOT_AVAILABLE || error == ErrorCode::NOT_COORDINATOR ||
                            (error == ErrorCode::CONCURRENT_TRANSACTIONS && version != TransactionVersion::v2);
  write.error = is_transient ? ErrorCode::NOT_ENOUGH_REPLICAS : error;
  auto& message = write.queued.result.rejection.client_message;
  if (error == ErrorCode::INVALID_TXN_STATE) message = "Partition was not added to the transaction";
  if (is_transient)
    message = fmt::format("Unable to verify the partition has been added to the transaction. Underlying error: {}",
                          name(error));
}

// The next request of the connection does not begin meanwhile, so the batches of a producer keep their order.
Task<void> verify_transaction(RequestContext& ctx, Produce& produce) {
  TransactionalProducer who{.transactional_id = *produce.request.transactional_id};
  if (ctx.api_version >= kFirstVersionOfTransactionsV2) who.version = TransactionVersion::v2;
  std::vector<std::pair<Write*, TransactionalWrite>> writes;
  for (Write* write : without_error(produce)) {
    const auto batch = wire::BatchView::parse(write->queued.append.records);
    if (!batch || !batch->is_transactional() || batch->producer_id() <= kNoProducerId) continue;
    const ProducerIdAndEpoch producer{batch->producer_id(), batch->producer_epoch()};
    if (!writes.empty() && producer != who.producer) {
      refuse_all(produce,
                 {ErrorCode::INVALID_PRODUCER_ID_MAPPING, "Transactional records contained more than one producer ID"});
      co_return;
    }
    who.producer = producer;
    writes.emplace_back(write, TransactionalWrite{write->key, write->topic->name.name, batch->base_sequence()});
  }
  std::vector<TransactionalWrite*> unverified;
  for (auto& [write, verified] : writes) unverified.push_back(&verified);
  co_await verify_writes(ctx, who, ctx.api_version >= kFirstVersionWithAbortable, std::move(unverified));
  for (const auto& [write, verified] : writes) {
    write->queued.append.checks = verified.checks;
    if (verified.error == ErrorCode::NONE) continue;
    refuse_unverified(*write, verified.error, who.version);
    if (write->usage != nullptr) count_new_producer(*write->usage);  // The log keeps the verification.
  }
}

Task<void> submit_one(Result<std::shared_ptr<Partition>> partition, Write& write) {
  write.is_queued = partition.has_value();
  if (partition) {
    if (write.usage != nullptr && has_new_producer((*partition)->log(), write.queued.append.records))
      count_new_producer(*write.usage);
    (*partition)->appender().submit(write.queued);
  } else {
    write.error = to_wire(partition.error());
  }
  if (write.ends_piece) co_await YieldToLoop();
}

// Limits what one request with many partitions makes a shard write in one loop turn (ADR 102).
void split_into_pieces(const HostedReplicas& replicas, const std::vector<Write*>& writes) {
  if (writes.size() < 2) return;
  std::vector<std::size_t> bytes_by_shard(replicas.shards().size());
  for (Write* write : writes) {
    std::size_t& bytes = bytes_by_shard[replicas.shard_index(write->key)];
    bytes += write->queued.append.records.size() + kWriteCallBytes;
    write->ends_piece = bytes >= kPieceBytes;
    if (write->ends_piece) bytes = 0;
  }
}

Task<void> await_append(Write& write) {
  if (!std::exchange(write.is_queued, false)) co_return;
  QueuedAppend& queued = write.queued;
  co_await queued;
  write.error = to_wire(queued.result.error);
}

// Waits for the append, and then for the replicas (acks=all) or for the sync that flush.messages asks for (acks=1).
Task<void> await_acknowledgement(Result<std::shared_ptr<Partition>> partition, Write& write, Instant deadline) {
  co_await await_append(write);
  const AppendResult& appended = write.queued.result;
  if (write.error != ErrorCode::NONE || !(write.queued.all_in_sync || appended.awaits_flush)) co_return;
  if (!partition) {
    write.error = to_wire(partition.error());
    co_return;
  }
  auto waiting = write.queued.all_in_sync
                     ? (*partition)->appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline)
                     : (*partition)->flusher().await_flushed(appended.end_offset());
  const auto reached = co_await waiting;
  if (!reached) write.error = to_wire(reached.error());
}

// Queues all records without a pause, so that the next request of the connection cannot overtake them.
Task<void> append_and_acknowledge(ShardReplicas& home, const std::vector<Write*>& writes, Instant deadline) {
  for (Write* write : writes) submit_one(home.get(write->key), *write).run_inline();
  for (Write* write : writes) co_await await_acknowledgement(home.get(write->key), *write, deadline);
}

Task<void> delegate(HostedReplicas& replicas, std::size_t shard, std::vector<Write*> writes, Instant deadline) {
  const auto at_home = [&] { return append_and_acknowledge(replicas.on(shard), writes, deadline); };
  co_await call(*replicas.shards()[shard], at_home);
}

// Sends each other shard its writes, and removes them from `writes`.  Nothing waits for the calls before finish().
// Messages to a shard keep their order, and so do the records of a connection.
void delegate_to_other_shards(HostedReplicas& replicas, Produce& produce, std::vector<Write*>& writes) {
  const auto shard_of = [&](const Write* write) { return replicas.shard_index(write->key); };
  const auto is_elsewhere = [&](const Write* write) { return &replicas.home_of(write->key) != Shard::current(); };
  if (std::ranges::none_of(writes, is_elsewhere)) return;
  if (writes.size() > 1) std::ranges::stable_sort(writes, {}, shard_of);
  for (auto first = writes.begin(); first != writes.end();) {
    const std::size_t shard = shard_of(*first);
    const auto last = std::find_if(first, writes.end(), [&](const Write* write) { return shard_of(write) != shard; });
    if (is_elsewhere(*first)) {
      for (auto write = first; write != last; ++write) (*write)->is_delegated = true;
      produce.delegated.spawn("produce", delegate(replicas, shard, {first, last}, produce.deadline));
    }
    first = last;
  }
  std::erase_if(writes, [](const Write* write) { return write->is_delegated; });
}

void note_shards(ShardAffinity& affinity, const HostedReplicas& replicas, const std::vector<Write*>& writes) {
  if (writes.empty()) return;
  const std::size_t first = replicas.shard_index(writes.front()->key);
  const auto is_on_first = [&](const Write* write) { return replicas.shard_index(write->key) == first; };
  if (std::ranges::all_of(writes, is_on_first)) return affinity.note(first);
  affinity.note_several();
}

// Queues the records in their partitions.  Usually the next request of the connection begins before they are written,
// so that one write serves both.  It does not if the result decides about the next request: it may open a transaction,
// exceed a quota, or close the connection (acks=0).
Task<void> append_all(RequestContext& ctx, Produce& produce, std::vector<Write*> writes, bool is_in_transaction) {
  const std::int16_t acks = produce.request.acks;
  for (Write* write : writes) write->queued.all_in_sync = acks == kAllInSync;
  HostedReplicas& replicas = ctx.services().get<BrokerServices>().replicas;
  split_into_pieces(replicas, writes);
  bool waits = is_in_transaction || ctx.throttle != nullptr || acks == kNoResponse;
  if (replicas.shards().size() > 1) {
    note_shards(ctx.session().affinity, replicas, writes);
    if (!waits && produce.may_delegate && std::ranges::none_of(writes, &Write::ends_piece))
      delegate_to_other_shards(replicas, produce, writes);
    // With acks=1, waiting for the append saves a second call.
    const auto is_elsewhere = [&](const Write* write) { return &replicas.home_of(write->key) != Shard::current(); };
    waits = waits || (acks == kLeaderOnly && std::ranges::any_of(writes, is_elsewhere));
  }
  const auto submit = [](auto partition, Write& write) { return submit_one(std::move(partition), write); };
  if (!waits) return fan_out(replicas, std::move(writes), submit);
  return fan_out(replicas, std::move(writes), submit, [](const auto&, Write& write) { return await_append(write); });
}

// A copy fails an append as a follower does.  Its leader returns a final error, unless a switch may be in progress.
Task<void> reject_if_read_only(RequestContext& ctx, Write& write, Instant began) {
  const bool stays = co_await stays_read_only(ctx, write.key.topic_id, began);
  const auto* const partition = ctx.services().metadata.image()->topics.find(write.key.topic_id, write.key.partition);
  if (!stays || partition == nullptr || partition->leader != ctx.services().config.node_id) co_return;
  write.error = ErrorCode::POLICY_VIOLATION;
  write.queued.result.rejection.client_message =
      "This topic is a read-only copy from another cluster. Write to the source, or switch the link.";
}

void describe(RequestContext& ctx, const Write& write, Response& response, Response::PartitionProduceResponse& result) {
  const AppendResult& appended = write.queued.result;
  result.index = write.index;
  result.error_code = write.error;
  result.base_offset = -1;
  if (write.error == ErrorCode::NONE) {
    result.base_offset = appended.info.first_offset.value;
    result.log_append_time_ms = appended.info.log_append_time;
    result.log_start_offset = appended.info.log_start_offset.value;
    return;
  }
  if (appended.error) result.log_start_offset = appended.info.log_start_offset.value;
  const storage::RecordRejection& rejection = appended.rejection;
  if (rejection.client_message) result.error_message = ctx.keep(*rejection.client_message);
  for (const storage::RecordError& record : rejection.record_errors) {
    auto& error = result.record_errors.emplace_back();
    error.batch_index = record.batch_index;
    error.batch_index_error_message = ctx.keep(record.message);
  }
  if (ctx.api_version >= 10 && write.error == ErrorCode::NOT_LEADER_OR_FOLLOWER)
    tell_current_leader(ctx, write.key.topic_id, write.index, result, response);
}

Task<Response> respond(RequestContext& ctx, Produce& produce) {
  Response response;
  std::optional<Instant> began;
  for (TopicWrites& topic : produce.topics) {
    auto& response_topic = response.responses.emplace_back();
    response_topic.name = topic.name;
    response_topic.topic_id = topic.topic_id;
    response_topic.partition_responses.reserve(topic.writes.size());
    for (Write& write : topic.writes) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (write.error == ErrorCode::NOT_LEADER_OR_FOLLOWER) {
        if (!began) began = ctx.services().clock.now();
        co_await reject_if_read_only(ctx, write, *began);
      }
      describe(ctx, write, response, response_topic.partition_responses.emplace_back());
    }
  }
  co_return response;
}

// Without a response, the only way to report an error is to close the connection.
Result<EncodedResponse> finish_silently(RequestContext& ctx, const Produce& produce) {
  for (const TopicWrites& topic : produce.topics) {
    for (const Write& write : topic.writes) {
      if (write.error == ErrorCode::NONE) continue;
      log_info("Closing connection: produce with acks=0 failed", field("client", ctx.session().client()),
               field("topic", topic.name), field("partition", write.index), field("error", name(write.error)));
      return HandlerErrc::acks_zero_failed;
    }
  }
  EncodedResponse result;
  result.is_silent = true;
  return result;
}

Task<Result<EncodedResponse>> finish(RequestContext& ctx, std::unique_ptr<Produce> produce) {
  const bool has_response = produce->request.acks != kNoResponse;
  if (has_response) {
    std::vector<Write*> writes = without_error(*produce);
    std::erase_if(writes, [](const Write* write) {
      return !write->is_queued && !write->queued.all_in_sync && !write->queued.result.awaits_flush;
    });
    const Instant deadline = produce->deadline;
    const bool is_measured = ctx.measures != nullptr && produce->request.acks == kAllInSync;
    const Instant began = is_measured ? ctx.services().clock.now() : Instant{};
    co_await fan_out(ctx.services().get<BrokerServices>().replicas, std::move(writes),
                     [deadline](auto partition, Write& write) {
                       return await_acknowledgement(std::move(partition), write, deadline);
                     });
    if (produce->delegated.size() > 0) co_await produce->delegated.close();
    if (is_measured) ctx.measures->waited = ctx.services().clock.now() - began;
  }
  if (ctx.session().tenant != nullptr) count_appends(ctx, *produce);
  std::int32_t throttle_time_ms = 0;
  if (ctx.throttle != nullptr) throttle_time_ms = co_await throttle_produce(ctx, has_response);
  if (!has_response) co_return finish_silently(ctx, *produce);
  Response response = co_await respond(ctx, *produce);
  produce->names.to_client(response);
  response.throttle_time_ms = throttle_time_ms;
  if (!is_large(ctx)) co_return encode_response(ctx, response);
  co_return co_await encode_and_free(ctx, response);
}

// Authorizes the request and queues its records.  The response may wait for the write and the high watermark while
// later requests of the connection begin.
Task<Result<PendingResponse>> begin_produce(RequestContext& ctx, ByteView body) {
  auto produce = std::make_unique<Produce>();
  wire::Reader reader(body, ctx.decoded_bytes_max());
  auto decoded = wire::decode(reader, ctx.api_version, produce->request);
  if (decoded) decoded = wire::replace_invalid_text(produce->request, produce->replaced, ctx.decoded_bytes_max());
  if (!decoded) co_return decoded.error();
  ctx.decoded(reader.memory_taken() + produce->replaced.memory_taken);
  produce->names = translation_for(ctx);
  produce->names.to_stored(produce->request);
  if (ctx.services().authorizer.is_remote()) co_await ctx.load_verdicts(Request::table(), &produce->request);
  const Request& request = produce->request;
  produce->deadline = ctx.services().clock.now() + std::chrono::milliseconds(std::max(request.timeout_ms, 0));
  if (const auto refused = check_first_batches(request)) {
    ApiError error(to_wire(refused->error));
    error.message = refused->client_message;
    refuse_all(*produce, error);
    co_return finish(ctx, std::move(produce));
  }
  const Tenant* const tenant = ctx.session().tenant;
  if (const auto why = tenant == nullptr ? "" : tenant->refusal_of_records(); !why.empty()) {
    refuse_all(*produce, {ErrorCode::POLICY_VIOLATION, std::string(why)});
    co_return finish(ctx, std::move(produce));
  }
  const bool is_in_transaction = has_transactional_records(request);
  if (is_in_transaction && !may_transact(ctx, request)) {
    refuse_all(*produce, ApiError(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
    co_return finish(ctx, std::move(produce));
  }
  co_await admit_all(ctx, *produce);
  if (ctx.image().configs.has_validation()) co_await validate_all(ctx, *produce);
  if (tenant != nullptr) co_await admit_tenant(ctx, *ctx.session().tenant, *produce);
  if (is_in_transaction) {
    co_await verify_transaction(ctx, *produce);
    CpuAccount::enter(payer_of(ctx.session().throttle));  // The wait for the coordinator loses the account.
  }
  std::vector<Write*> writes = without_error(*produce);
  for (Write* write : writes) write->error = admit_append(ctx, request, write->topic->name);
  std::erase_if(writes, [](const Write* write) { return write->error != ErrorCode::NONE; });
  co_await append_all(ctx, *produce, std::move(writes), is_in_transaction);
  co_return finish(ctx, std::move(produce));
}

}  // namespace

// Produce (API key 0): appends records to partitions.  Versions 3-13; topic ids since 13 (KIP-516).
Api api() {
  return {.key = Request::kApiKey,
          .version_min = Request::kVersions.min,
          .version_max = Request::kVersions.max,
          .listeners = Listeners::broker,
          .begin = begin_produce};
}

}  // namespace muir::server::produce_handler
