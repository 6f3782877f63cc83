#include "server/broker/links/state/state_topic_reader.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/state/record_renaming.h"
#include "server/broker/links/state/state_requests.h"
#include "server/coordinator/host/record_cost.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"

namespace muir::server {
namespace {

constexpr std::size_t kLeadersPerRound = 8;
constexpr std::size_t kRestartsPerPartition = 3;  // In one pass.
constexpr std::chrono::milliseconds kEmptyFetchPause{20};
// A rebuild expects gaps, so it would not notice that a tombstone has expired during a long outage.
constexpr std::chrono::minutes kRebuildPauseMax{10};

}  // namespace

LinkError StateTopicReader::failure(std::int32_t partition, std::string_view reason) const {
  return {fmt::format("The link cannot read {}-{} of the source: {}.", name_, partition, reason)};
}

Task<LinkResult<bool>> StateTopicReader::read(const SourceEnds& ends) {
  begin_pass(ends);
  Instant deadline = session_.now() + SourceCluster::kTimeout;
  has_advanced_ = true;
  for (auto fetches = next_fetches(); !fetches.empty() && !is_denied_; fetches = next_fetches()) {
    if (std::exchange(has_advanced_, false)) {
      deadline = session_.now() + SourceCluster::kTimeout;
    } else if (session_.now() < deadline) {
      co_await sleep_until(session_.now() + kEmptyFetchPause);  // The source throttles, or waits for its replicas.
    } else {
      co_return failure(fetches.front().offsets.begin()->first, "the leader does not send its last records");
    }
    const IndexedWork send_one = [&](std::size_t i) { return send(fetches[i]); };
    [[maybe_unused]] const auto sent = co_await run_for_each_index(fetches.size(), send_one);
    for (LeaderFetch& fetch : fetches) co_await take_response(fetch);
  }
  for (const auto& [partition, error] : failures_) cursors_[partition].distrust();
  if (is_denied_) co_return false;
  if (!failures_.empty()) co_return failures_.begin()->second;
  co_await session_.store.table().keep_only(topic_, 0, static_cast<std::int32_t>(cursors_.size()));
  co_return true;
}

void StateTopicReader::begin_pass(const SourceEnds& ends) {
  const std::vector<SourcePartition>& partitions = session_.source->layout().topic(name_)->partitions;
  if (cursors_.size() != partitions.size()) {
    cursors_.clear();
    read_at_.assign(partitions.size(), session_.now());
  }
  for (std::int32_t index = 0; index < std::ssize(partitions); ++index) {
    if (index == std::ssize(cursors_))
      cursors_.emplace_back(topic_, session_.store.table().part(topic_, index), session_.scope,
                            topic_ == FollowedTopic::groups && is_standby(session_.link));
    StateCursor& cursor = cursors_[index];
    if (cursor.is_rebuilding() && session_.now() > read_at_[index] + kRebuildPauseMax) cursor.restart(0);
    const auto end = ends.find({name_, index});
    cursor.begin_pass(partitions[index].leader_epoch, end == ends.end() ? 0 : end->second.offset);
  }
  failures_.clear();
  is_denied_ = false;
  restarts_ = 0;
}

std::vector<StateTopicReader::LeaderFetch> StateTopicReader::next_fetches() {
  std::map<NodeId, std::map<std::int32_t, std::int64_t>> by_leader;
  for (std::int32_t index = 0; index < std::ssize(cursors_); ++index) {
    if (cursors_[index].is_done() || failures_.contains(index)) continue;
    const SourcePartition* const known = session_.source->layout().partition(name_, index);
    if (known == nullptr || known->leader == kNoNode) {
      failures_[index] = failure(index, "it has no leader");
    } else if (restarts_ > kRestartsPerPartition * cursors_.size()) {
      failures_[index] = failure(index, "its offsets change all the time");
    } else if (by_leader.size() < kLeadersPerRound || by_leader.contains(known->leader)) {
      by_leader[known->leader][index] = cursors_[index].fetch_offset();
    }
  }
  std::vector<LeaderFetch> fetches;
  fetches.reserve(by_leader.size());
  for (auto& [leader, offsets] : by_leader) fetches.push_back({leader, std::move(offsets), LinkError()});
  return fetches;
}

Task<LinkResult<>> StateTopicReader::send(LeaderFetch& fetch) {
  fetch.received = co_await fetch_state(*session_.source, fetch.leader, topic_, fetch.offsets);
  co_return LinkResult<>();
}

Task<void> StateTopicReader::take_response(LeaderFetch& fetch) {
  if (!fetch.received) {
    for (const auto& [partition, offset] : fetch.offsets) failures_[partition] = fetch.received.error();
    co_return;
  }
  for (const auto& topic : fetch.received->message.responses) {
    for (const auto& data : topic.partitions) {
      const auto requested = fetch.offsets.find(data.partition_index);
      if (topic.topic != name_ || requested == fetch.offsets.end()) continue;
      const auto taken = co_await take_partition(data);
      if (!taken) failures_[data.partition_index] = taken.error();
      const StateCursor& cursor = cursors_[data.partition_index];
      has_advanced_ |= cursor.is_done() || cursor.fetch_offset() != requested->second;
      fetch.offsets.erase(requested);
    }
  }
}

Task<LinkResult<>> StateTopicReader::take_partition(const wire::FetchResponse::PartitionData& data) {
  const std::int32_t index = data.partition_index;
  is_denied_ |= denies_reading(data.error_code);
  if (data.error_code == wire::ErrorCode::OFFSET_OUT_OF_RANGE) co_return co_await restart_at_log_start(index);
  if (data.error_code != wire::ErrorCode::NONE) co_return failure(index, wire::name(data.error_code));
  StateCursor& cursor = cursors_[index];
  cursor.set_high_watermark(data.high_watermark);
  read_at_[index] = session_.now();
  if (!data.records.bytes.empty()) {
    const auto decode = [&] {
      return decode_state_batches(session_.names, topic_, data.records.bytes, session_.is_cancelled);
    };
    auto batches = co_await session_.context.pool().run(decode);
    if (!batches) co_return failure(index, batches.error().message);
    const auto taken = co_await take_batches(cursor, *batches);
    if (!taken) co_return taken;
  }
  co_await cursor.finish();
  if (cursor.should_save()) co_return co_await session_.store.flush();
  co_return LinkResult<>();
}

Task<LinkResult<>> StateTopicReader::take_batches(StateCursor& cursor, std::vector<StateBatch>& batches) {
  std::size_t other_bytes = session_.store.table().bytes_without(topic_);
  for (const StateCursor& other : cursors_) other_bytes += &other == &cursor ? 0 : other.bytes();
  TurnBudget budget;
  LinkResult<> done;
  for (StateBatch& batch : batches) {
    if (session_.is_cancelled) co_return LinkError{"The link has changed."};
    if (std::cmp_greater(other_bytes + cursor.bytes() + batch.bytes, session_.source->settings().state_bytes_max))
      co_return state_is_too_large(*session_.source);
    if (is_producer_alias(batch.producer_id) && !batch.changes.empty()) done = co_await undo_aliases(batch);
    if (done && cursor.should_save()) done = co_await session_.store.flush();
    if (!done) break;
    const bool goes_on = co_await cursor.take(batch, budget);
    if (goes_on) continue;
    ++restarts_;
    log_info("Reading a partition of the source again after compaction or truncation",
             field("link", session_.link.name), field("topic", name_));
    break;
  }
  co_return done;
}

Task<LinkResult<>> StateTopicReader::restart_at_log_start(std::int32_t partition) {
  ++restarts_;
  const NamedPartition wanted{name_, PartitionId{partition}};
  const auto start = co_await session_.source->list_offset(wanted, kEarliestTimestamp);
  if (!start || *start < Offset{0})
    co_return to_link_error(start.error(), failure(partition, "the leader does not tell its start"));
  cursors_[partition].restart(start->value);
  co_return LinkResult<>();
}

// A tenant's salt never changes once it is set.  Without a tenant the aliases stay, and their transactions are aborted.
Task<LinkResult<>> StateTopicReader::undo_aliases(StateBatch& batch) {
  if (salt_ == 0 && !session_.link.source_prefix.empty()) {
    LinkCall request{session_.link.name, "salt", {}};
    request.body.emplace_object()["prefix"] = session_.link.source_prefix;
    const auto reply = co_await session_.source->call_link(std::move(request));
    if (!reply)
      co_return LinkError{"The source does not tell the salt of the tenant's producer ids. " + reply.error().message};
    if (!read_link_json(*reply, salt_)) co_return LinkError{"The source has sent a salt that is not a number."};
  }
  for (StateChange& change : batch.changes) {
    if (const auto group = EntryKey::of(change.key).name; group && carries_tenants(session_.link)) {
      const std::string_view prefix = tenant_prefix_in(*group);
      if (!salts_.contains(std::string(prefix))) {
        auto salts = co_await session_.source->producer_id_salts();
        if (!salts) co_return salts.error();
        salts_ = std::move(*salts);
      }
      salt_ = salts_[std::string(prefix)];
    }
    undo_producer_alias(change, salt_);
  }
  co_return LinkResult<>();
}

}  // namespace muir::server
