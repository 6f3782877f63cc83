#include "server/broker/share/dead_letter_queue.h"

#include <algorithm>
#include <utility>

#include "server/errors/to_wire.h"
#include "server/metadata/listener_view.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

constexpr milliseconds kRetryTime{60'000};
constexpr milliseconds kPauseMin{20};
constexpr milliseconds kPauseMax{500};
constexpr milliseconds kProduceTimeout{30'000};
constexpr milliseconds kResponseTimeout{35'000};
constexpr std::uint64_t kOriginalsBytesMax = 1 << 20;

Instant shard_time() { return Shard::current()->clock().now(); }

DeadLetterResult<> result_of_produce(ErrorCode error) {
  switch (error) {
    case ErrorCode::NONE:
      return {};
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::LEADER_NOT_AVAILABLE:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::NOT_ENOUGH_REPLICAS:
    case ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode::REQUEST_TIMED_OUT:
    case ErrorCode::KAFKA_STORAGE_ERROR:
      return DeadLetterFailure{std::string(name(error)), true};
    default:
      return DeadLetterFailure{std::string(name(error))};
  }
}

// Returns the batches from `offset` on as a consumer gets them, or nothing if they cannot be read.
Task<OwnedBytes> read_originals(Partition& source, Offset offset) {
  const PartitionFetch fetch{std::max(offset, source.log().log_start_offset()), kOriginalsBytesMax, true};
  const FetchReader reader;
  const auto read = co_await source.reader().read(fetch, reader);
  if (!read || read->records.size_bytes == 0) co_return OwnedBytes{};
  OwnedBytes bytes(read->records.size_bytes);
  const auto size = co_await read->records.file->read(read->records.position, bytes);
  bytes.resize(size ? *size : 0);
  co_return bytes;
}

Task<Result<void>> append_here(Partition& partition, MutableByteView batch) {
  const auto appended = co_await partition.appender().append(batch, true, storage::AppendOrigin::client);
  if (appended.error) co_return appended.error;
  co_return co_await partition.appender().await_committed(appended.end_offset(), appended.leader_epoch,
                                                          shard_time() + kProduceTimeout);
}

Task<void> close_here(NodeClients& clients) {
  clients.close();
  co_return;
}

void log_loss(std::string_view group_id, const Partition& source, OffsetRange offsets, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  std::uint64_t left_out = 0;
  if (!limiter.admits(shard_time(), &left_out)) return;
  log_error("Archived records without writing them to the dead-letter topic", field("group", group_id),
            field("partition", source.id().to_string()), field("first_offset", offsets.first.value),
            field("last_offset", offsets.end.value - 1), field("why", why), field("not_logged_before", left_out));
}

}  // namespace

DeadLetterQueue::DeadLetterQueue(Dependencies dependencies) : dependencies_(std::move(dependencies)) {
  for (Shard* const shard : dependencies_.replicas.shards())
    clients_.push_back(std::make_unique<NodeClients>(dependencies_.make_dialer(*shard)));
}

Task<std::optional<Offset>> DeadLetterQueue::write(std::string group_id, std::shared_ptr<Partition> source,
                                                   std::vector<DeadLetters> letters) {
  const Instant deadline = shard_time() + kRetryTime;
  const auto is_responsible = [&] { return !is_stopped_ && !source->is_stopped() && source->state().is_leader(); };
  for (milliseconds pause = kPauseMin; is_responsible(); pause = std::min(pause * 2, kPauseMax)) {
    const auto end = co_await write_once(group_id, *source, letters);
    if (end) co_return *end;
    if (!is_responsible()) break;
    if (!end.error().is_transient || shard_time() >= deadline) {
      log_loss(group_id, *source, {letters.front().offsets.first, letters.back().offsets.end}, end.error().why);
      co_return letters.back().offsets.end;
    }
    co_await sleep_until(shard_time() + pause);
  }
  co_return std::nullopt;
}

Task<DeadLetterResult<Offset>> DeadLetterQueue::write_once(const std::string& group_id, Partition& source,
                                                           const std::vector<DeadLetters>& letters) {
  const auto owner = tenant_of(group_id);
  if (!owner) co_return owner.error();
  const Tenant* const tenant = owner->get();
  const auto topic = DeadLetterTopic::of(dependencies_.cluster, group_id, tenant);
  if (!topic) co_return topic.error();
  if (topic->existing == nullptr || topic->existing->partitions.size() == 0) {
    const auto config = dependencies_.cluster.broker_config();
    const auto created = co_await create_dead_letter_topic(*topic, *config, tenant, dependencies_.controller);
    co_return created ? DeadLetterFailure{"the new topic is not in the metadata yet", true} : created.error();
  }
  DeadLetterOrigin origin{group_id, source.id().topic.name, source.id().key.partition};
  if (tenant != nullptr) {
    origin.group_id = tenant->to_client(group_id);
    origin.topic = tenant->to_client(source.id().topic.name);
  }
  OwnedBytes originals;
  if (topic->copies_records) originals = co_await read_originals(source, letters.front().offsets.first);
  if (!source.state().is_leader()) co_return DeadLetterFailure{"the leader has changed", true};
  const std::int64_t timestamp = Shard::current()->clock().wall_ms();
  const auto make = [&] {
    return make_dead_letter_batch(origin, letters, originals, topic->batch_bytes_max, timestamp);
  };
  DeadLetterBatch batch = co_await dependencies_.pool.run(make);
  const PartitionId partition{origin.partition.value % static_cast<std::int32_t>(topic->existing->partitions.size())};
  const auto produced = co_await produce(*topic, partition, batch.bytes);
  if (!produced) co_return produced.error();
  co_return batch.end;
}

// Returns null for a group of the operator.  Fails if the tenant may not append records.
DeadLetterResult<TenantSet::TenantPtr> DeadLetterQueue::tenant_of(std::string_view group_id) const {
  if (tenants_ == nullptr) return TenantSet::TenantPtr{};
  if (tenants_->current() == nullptr) return DeadLetterFailure{"the tenants are not loaded yet", true};
  for (const auto& [tenant_name, tenant] : tenants_->current()->all()) {
    if (!tenant->owns(group_id)) continue;
    if (const auto why = tenant->refusal_of_records(); !why.empty()) return DeadLetterFailure{std::string(why), true};
    return tenant;
  }
  return TenantSet::TenantPtr{};
}

Task<DeadLetterResult<>> DeadLetterQueue::produce(const DeadLetterTopic& topic, PartitionId partition,
                                                  MutableByteView batch) {
  const auto config = dependencies_.cluster.broker_config();
  const PartitionRegistration* const registration = topic.existing->partition(partition);
  const NodeId leader = registration == nullptr ? kNoNode : registration->leader;
  if (leader == config->node_id) {
    const auto append = [batch](Partition& here) { return append_here(here, batch); };
    const PartitionKey key{topic.existing->id, partition};
    const auto appended = co_await dependencies_.replicas.on_partition(key, append);
    co_return result_of_produce(to_wire(appended.error()));
  }
  const NodeEndpoint* const endpoint =
      ListenerView(*topic.image, config->inter_broker_listener_name).alive_endpoint(leader);
  if (endpoint == nullptr) co_return result_of_produce(ErrorCode::LEADER_NOT_AVAILABLE);
  const NodeAddress address{endpoint->host, endpoint->port};
  co_return co_await produce_remotely(address, *topic.existing, partition, batch);
}

Task<DeadLetterResult<>> DeadLetterQueue::produce_remotely(NodeAddress leader, const TopicImage& topic,
                                                           PartitionId partition, ByteView batch) {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(kProduceTimeout.count());
  auto& data = request.topic_data.emplace_back();
  data.name = topic.name.name;
  data.topic_id = topic.id;
  data.partition_data.push_back({.index = partition.value, .records = wire::Records::of(batch)});
  NodeClient& client = clients_[Shard::current()->id().value]->of(leader);
  const auto received = co_await client.call<wire::ProduceResponse>(request, kResponseTimeout);
  if (!received) co_return DeadLetterFailure{received.error().message, true};
  const auto& topics = received->message.responses;
  if (topics.empty() || topics.front().partition_responses.empty())
    co_return DeadLetterFailure{"the response to Produce has no partition"};
  co_return result_of_produce(topics.front().partition_responses.front().error_code);
}

Task<void> DeadLetterQueue::stop() {
  is_stopped_ = true;
  for (std::size_t shard = 0; shard < clients_.size(); ++shard)
    co_await call(*dependencies_.replicas.shards()[shard], [&] { return close_here(*clients_[shard]); });
}

}  // namespace muir::server
