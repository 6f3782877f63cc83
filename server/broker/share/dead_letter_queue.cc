#include "server/broker/share/dead_letter_queue.h"

#include <algorithm>
#include <utility>

#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/base/backoff.h"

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

bool is_transient_produce_error(ErrorCode error) {
  switch (error) {
    case ErrorCode::NETWORK_EXCEPTION:
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::LEADER_NOT_AVAILABLE:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::NOT_ENOUGH_REPLICAS:
    case ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode::REQUEST_TIMED_OUT:
    case ErrorCode::KAFKA_STORAGE_ERROR:
      return true;
    default:
      return false;
  }
}

// Returns the batches from `offset` on as a consumer gets them, or nothing if they cannot be read.
Task<OwnedBytes> read_originals(Partition& source, Offset offset) {
  auto read = co_await read_own_log(source, std::max(offset, source.log().log_start_offset()), kOriginalsBytesMax);
  co_return read ? std::move(read->batches) : OwnedBytes();
}

Task<void> close_here(InternalClient& producer) {
  producer.close();
  co_return;
}

void log_loss(std::string_view group_id, const Partition& source, OffsetRange offsets, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  if (!limiter.admits(shard_time())) return;
  log_error("Archived records without writing them to the dead-letter topic", field("group", group_id),
            field("partition", source.id().to_string()), field("first_offset", offsets.first.value),
            field("last_offset", offsets.end.value - 1), field("why", why),
            field("not_logged_before", limiter.left_out()));
}

}  // namespace

DeadLetterQueue::DeadLetterQueue(Dependencies dependencies) : dependencies_(std::move(dependencies)) {
  const auto config = dependencies_.cluster.broker_config();
  const InternalClient::Settings settings{.self = config->node_id,
                                          .listener = config->inter_broker_listener_name,
                                          .image = [this] { return dependencies_.cluster.image(); },
                                          .timeout = kResponseTimeout};
  for (Shard* const shard : dependencies_.replicas.shards())
    producers_.push_back(
        std::make_unique<InternalClient>(dependencies_.replicas, dependencies_.make_dialer(*shard), settings));
}

Task<std::optional<Offset>> DeadLetterQueue::write(std::string group_id, std::shared_ptr<Partition> source,
                                                   std::vector<DeadLetters> letters) {
  const Instant deadline = shard_time() + kRetryTime;
  const auto is_responsible = [&] { return !is_stopped_ && !source->is_stopped() && source->state().is_leader(); };
  for (Backoff backoff(kPauseMin, kPauseMax); is_responsible();) {
    const auto end = co_await write_once(group_id, *source, letters);
    if (end) co_return *end;
    if (!is_responsible()) break;
    if (!end.error().is_transient || shard_time() >= deadline) {
      log_loss(group_id, *source, {letters.front().offsets.first, letters.back().offsets.end}, end.error().why);
      co_return letters.back().offsets.end;
    }
    co_await sleep_until(shard_time() + backoff.next());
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
    const auto created = co_await create_dead_letter_topic(*topic, dependencies_.cluster, tenant,
                                                           dependencies_.controller, dependencies_.replicas.shards());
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
  TenantSet::TenantPtr tenant = tenants_->current()->owner_of(group_id);
  if (tenant && !tenant->refusal_of_records().empty())
    return DeadLetterFailure{std::string(tenant->refusal_of_records()), true};
  return tenant;
}

Task<DeadLetterResult<>> DeadLetterQueue::produce(const DeadLetterTopic& topic, PartitionId partition,
                                                  MutableByteView batch) {
  const NamedPartition destination{topic.existing->name.name, partition};
  InternalClient& producer = *producers_[Shard::current()->id().value];
  if (producer.leader_of(destination).topic_id != topic.existing->id)
    co_return DeadLetterFailure{"the topic was deleted", true};
  const auto end = co_await producer.produce(destination, batch, kProduceTimeout);
  if (end) co_return DeadLetterResult<>();
  const CallError& error = end.error();
  co_return DeadLetterFailure{error.has_response() ? std::string(name(error.code)) : error.message,
                              is_transient_produce_error(error.code)};
}

Task<void> DeadLetterQueue::stop() {
  is_stopped_ = true;
  for (std::size_t shard = 0; shard < producers_.size(); ++shard)
    co_await call(*dependencies_.replicas.shards()[shard], [&] { return close_here(*producers_[shard]); });
}

}  // namespace muir::server
