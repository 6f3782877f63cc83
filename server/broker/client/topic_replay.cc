#include "server/broker/client/topic_replay.h"

#include <algorithm>

#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/log/batches/state_records.h"

namespace muir::server {

void TopicReplay::restart() {
  table_.reset();
  end_ = Offset{0};
  read_at_ = clock_.now();
  is_loaded_ = false;
}

Task<CallResult<>> TopicReplay::catch_up(ClusterClient& client, Offset end_min, std::chrono::milliseconds wait) {
  const CpuAccountPtr payer(CpuAccount::current());
  const Instant began = clock_.now();
  const Uuid id = client.leader_of(partition_).topic_id;
  if (std::exchange(topic_id_, id) != id || began - read_at_ > settings_.absence_max) restart();
  if (settings_.needs_true_end && !is_loaded_) {
    const auto latest = co_await client.list_offset(partition_, kLatestTimestamp);
    if (!latest) co_return latest.error();
    end_min = std::max(end_min, *latest);
  }
  for (;;) {
    const auto fetched = co_await fetch(client, wait);
    if (!fetched) co_return fetched.error();
    if (client.leader_of(partition_).topic_id != id)
      co_return CallError{wire::ErrorCode::UNKNOWN_TOPIC_ID, "the topic was deleted"};
    const Offset from = end_;
    const auto applied = co_await apply(fetched->batches);
    if (!applied) co_return applied;
    if (settings_.needs_true_end) end_min = std::max(end_min, fetched->high_watermark);
    // Compaction may have replaced a record by a later one, so only the newest high watermark ends the read.
    if (end_ >= end_min && (end_ >= fetched->high_watermark || fetched->batches.empty())) break;
    const bool has_waited = wait.count() > 0 && fetched->batches.empty();
    if ((end_ == from && !has_waited) || clock_.now() - began > settings_.timeout)
      co_return CallError{wire::ErrorCode::OFFSET_NOT_AVAILABLE, "the leader has not sent the last records yet"};
    CpuAccount::enter(payer);  // The table may have charged its records to others.
    co_await YieldToLoop();
  }
  read_at_ = clock_.now();
  is_loaded_ = true;
  co_return CallResult<>();
}

Task<CallResult<ClusterClient::Fetched>> TopicReplay::fetch(ClusterClient& client, std::chrono::milliseconds wait) {
  auto fetched = co_await client.fetch(partition_, end_, wait);
  if (fetched.error().code != wire::ErrorCode::OFFSET_OUT_OF_RANGE) co_return std::move(fetched);
  if (end_ != Offset{0}) {
    restart();
    co_return CallError{wire::ErrorCode::OFFSET_OUT_OF_RANGE, "the topic has lost records, so it is read again"};
  }
  const auto start = co_await client.list_offset(partition_, kEarliestTimestamp);
  if (!start) co_return start.error();
  end_ = std::max(end_, *start);
  co_return co_await client.fetch(partition_, end_, wait);
}

Task<CallResult<>> TopicReplay::apply(ByteView batches) {
  constexpr std::size_t kDecompressedBytesMax = 16 << 20;
  TurnBudget budget;
  storage::StateRecords records(batches, kDecompressedBytesMax);
  while (const wire::RecordView* const record = records.next()) {
    const auto applied = table_.apply(as_text(record->key.value_or(ByteView())), record->value);
    if (!applied) co_return applied;
    if ((settings_.yields_when_loaded || !is_loaded_) && budget.is_spent(2)) co_await budget.next();
  }
  end_ = std::max(end_, records.end_offset());
  if (records.error()) co_return CallError{wire::ErrorCode::CORRUPT_MESSAGE, records.error().message()};
  co_return CallResult<>();
}

}  // namespace muir::server
