#include "server/broker/links/state/state_store.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "server/broker/client/internal_client.h"
#include "server/broker/services/broker_services.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/log/batches/state_records.h"
#include "wire/record/batch.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kStoreCommitTimeout{5};
constexpr std::int32_t kStoreReadBytes = 1 << 20;
constexpr std::string_view kNotDriver = "this broker does not lead it";

bool leads_in(const Partition& partition, Epoch epoch) {
  return partition.state().is_leader() && partition.state().leader_epoch() == epoch;
}

Task<Result<>> await_commit(Partition& partition, Offset end, Epoch epoch) {
  return partition.appender().await_committed(end, epoch, Shard::current()->clock().now() + kStoreCommitTimeout);
}

// Returns no bytes at the end of the log.
Task<Result<ClusterClient::Fetched>> read_stored(Partition& partition, Epoch epoch, Offset from) {
  if (!leads_in(partition, epoch)) co_return make_error_code(ReplicaErrc::not_leader_or_follower);
  const Offset end = partition.log().log_end_offset();
  if (partition.state().high_watermark() < end) {
    const auto committed = co_await await_commit(partition, end, epoch);
    if (!committed) co_return committed.error();
  }
  co_return co_await read_own_log(partition, std::max(from, partition.log().log_start_offset()), kStoreReadBytes);
}

Task<Result<>> append_stored(Partition& partition, Epoch epoch, const std::vector<CoordinatorRecord>& records) {
  wire::BatchBuilder builder{wire::BatchOptions()};
  const std::int64_t now_ms = Shard::current()->clock().wall_ms();
  for (const CoordinatorRecord& record : records) {
    const auto added =
        builder.append({.timestamp = now_ms, .key = ByteView(record.key), .value = wire::NullableBytes(record.value)});
    if (!added) co_return added.error();
  }
  auto batch = builder.build();
  if (!batch) co_return batch.error();
  if (!leads_in(partition, epoch)) co_return make_error_code(ReplicaErrc::not_leader_or_follower);
  const auto appended = co_await partition.appender().append(*batch, true, storage::AppendOrigin::coordinator);
  if (appended.error) co_return appended.error;
  co_return co_await await_commit(partition, appended.end_offset(), epoch);
}

}  // namespace

StateStore::StateStore(LinkContext& context, const std::string& link)
    : context_(context), topic_(link_topic_name(link)) {
  const MetadataImagePtr image = context.image();
  const TopicImage* const topic = image->topics.find(StoredTopicView{topic_});
  key_ = {topic == nullptr ? kZeroUuid : topic->id, PartitionId{0}};
  if (const auto* const partition = image->topics.find(key_.topic_id, key_.partition)) epoch_ = partition->leader_epoch;
}

LinkError StateStore::failure(std::string_view reason) const {
  return {fmt::format("The link cannot use its topic {}: {}.", topic_, reason)};
}

Task<LinkResult<>> StateStore::load() {
  const auto read = [this](Partition& partition) { return read_stored(partition, epoch_, loaded_end_); };
  while (!is_stopped_) {
    const auto stored = co_await context_.broker().replicas.on_partition(key_, read);
    if (!stored) co_return failure(stored.error().message());
    if (stored->batches.empty()) co_return LinkResult<>();
    const Offset before = loaded_end_;
    const auto replayed = co_await replay(stored->batches);
    if (!replayed) co_return replayed;
    if (loaded_end_ <= before) co_return failure(fmt::format("the batch at offset {} is corrupt", before.value));
  }
  co_return failure(kNotDriver);
}

// Stops at the first batch that is incomplete or corrupt.
Task<LinkResult<>> StateStore::replay(ByteView batches) {
  TurnBudget budget;
  storage::StateRecords records(batches, 32 * StateTable::kAtomicBytesMax);
  while (const wire::RecordView* const record = records.next()) {
    if (!record->key ||
        (!documents_.replay(*record->key, record->value) && !table_.replay(*record->key, record->value)))
      co_return failure(fmt::format("the record at offset {} has an unknown format", record->offset.value));
    if (budget.is_spent(2)) co_await budget.next();
  }
  loaded_end_ = std::max(loaded_end_, records.end_offset());
  co_return LinkResult<>();
}

Task<LinkResult<>> StateStore::flush() {
  const auto append = [this](Partition& partition) { return append_stored(partition, epoch_, uncommitted_.front()); };
  while (!is_stopped_) {
    if (uncommitted_.empty()) {
      auto records = table_.take_unsaved();
      if (records.empty()) co_return LinkResult<>();
      uncommitted_.push_back(std::move(records));
    }
    const auto committed = co_await context_.broker().replicas.on_partition(key_, append);
    if (!committed) co_return failure(committed.error().message());
    for (const CoordinatorRecord& record : uncommitted_.front()) documents_.replay(record.key, record.value);
    uncommitted_.pop_front();
    co_await YieldToLoop();
  }
  co_return failure(kNotDriver);
}

Task<LinkResult<>> StateStore::save(const std::string& name, const std::string& text) {
  const auto flushed = co_await flush();
  if (!flushed) co_return flushed;
  for (CoordinatorRecord& record : documents_.records_for(name, text)) {
    if (uncommitted_.empty() || record.value->size() == LinkDocuments::kChunkBytes) uncommitted_.emplace_back();
    uncommitted_.back().push_back(std::move(record));
  }
  co_return co_await flush();
}

}  // namespace muir::server
