#include "server/replica/partitions/partition_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/remote_logs.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/log/files/errc.h"
#include "storage/log/log.h"

namespace muir::server {
namespace {

constexpr std::uint64_t kDecryptedPerTurnBytes = 64 << 10;  // The shard serves others after a larger read.

// Returns `slice` with its records as a client gets them.
Task<Result<storage::LogSlice>> decrypted(storage::Log* log, storage::LogSlice slice, bool at_least_one_batch) {
  auto records = co_await log->reader().decrypt(slice, at_least_one_batch);
  if (!records) co_return records.error();
  slice.bytes = std::move(*records);
  if (slice.bytes.size_bytes > kDecryptedPerTurnBytes) co_await YieldToLoop();
  co_return slice;
}

void log_follower_without_keys(const TopicIdPartition& id, NodeId follower, Instant now) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(now)) return;
  log_error("Refused to replicate an encrypted partition to a broker that cannot encrypt",
            field("partition", id.to_string()), field("broker", follower.value), field("left_out", limiter.left_out()));
}

std::vector<AbortedTransaction> as_told(const std::vector<storage::AbortedTxn>& txns) {
  std::vector<AbortedTransaction> aborted;
  aborted.reserve(txns.size());
  for (const storage::AbortedTxn& txn : txns) aborted.push_back({txn.producer_id, txn.first_offset});
  return aborted;
}

// Returns the aborted transactions for a read_committed reader of `slice`.  Kafka also counts the part of the next
// batch that fits into `bytes_max`.  Must be awaited in the turn in which the slice was read, so that it uses the
// indexes that belong to its records.
storage::Io<std::vector<storage::AbortedTxn>> aborted_transactions(storage::Log& log, storage::LogSlice slice,
                                                                   const PartitionFetch& fetch) {
  slice.bytes.size_bytes = std::max(slice.bytes.size_bytes, std::min(fetch.bytes_max, slice.readable_bytes));
  return log.reader().aborted_transactions_in(slice, fetch.fetch_offset);
}

void set_records(PartitionRead& read, storage::LogSlice slice) {
  read.records = std::move(slice.bytes);
  read.readable_bytes = slice.readable_bytes;
  read.has_later_segment = slice.has_later_segment;
}

// After a crash a tiered log can begin before its first epoch, until the list of its remote segments is read.
bool lacks_remote_epoch(const storage::Log& log, std::optional<Epoch> epoch) {
  const auto first = log.leader_epochs().earliest();
  if (!epoch || !first || first->epoch <= *epoch || Offset{0} < log.tiering().uploaded_end()) return false;
  return log.log_start_offset() < first->start_offset && first->start_offset <= log.tiering().local_start_offset();
}

// Returns false if the reader has to retry until a gap is filled, which may also contain the markers of earlier
// transactions.  A replica that repairs its own log gets what follows the gap, as if the log started there.
bool pass_gaps(storage::Log& log, const FetchReader& reader, PartitionFetch& fetch) {
  const auto gap = log.gaps().first(fetch.fetch_offset);
  if (!gap || fetch.fetch_offset < log.log_start_offset()) return true;
  if (reader.isolation == FetchIsolation::txn_committed) return false;
  if (fetch.fetch_offset < gap->begin) return true;
  fetch.fetch_offset = gap->end;
  return !reader.waits_for_repair && pass_gaps(log, reader, fetch);
}

// Returns the offset for one of the special timestamps of tiered storage.
storage::TimestampedOffset tiered_offset(const storage::Log& log, std::int64_t timestamp) {
  const auto with_epoch = [&log](Offset offset) {
    return storage::TimestampedOffset{kNoTimestamp, offset,
                                      log.leader_epochs().epoch_for_offset(offset).value_or(kNoEpoch)};
  };
  const storage::LogTiering& tiering = log.tiering();
  if (timestamp == kEarliestLocalTimestamp)
    return tiering.has_remote_part() ? with_epoch(tiering.local_start_offset()) : log.reader().earliest_offset();
  if (!log.config().is_tiered) return {};
  if (timestamp == kLatestTieredTimestamp) return with_epoch(tiering.uploaded_end() + -1);
  if (tiering.uploaded_end() > Offset{0}) return with_epoch(std::max(tiering.uploaded_end(), log.log_start_offset()));
  return tiering.has_remote_part() ? storage::TimestampedOffset() : log.reader().earliest_offset();
}

// Returns whether a follower has a batch of the current epoch before that epoch began.  No checksum covers the field.
bool has_impossible_epoch(const storage::Log& log, const PartitionFetch& fetch) {
  const storage::LeaderEpochs& epochs = log.leader_epochs();
  const bool has_batch = kNoOffset < fetch.follower_log_start && fetch.follower_log_start < fetch.fetch_offset;
  return has_batch && !log.config().is_tiered && epochs.previous_epoch() &&
         fetch.fetch_offset <= epochs.entries().back().start_offset &&
         fetch.last_fetched_epoch == fetch.current_leader_epoch && fetch.last_fetched_epoch == epochs.latest_epoch();
}

}  // namespace

Result<storage::EpochEnd> PartitionReader::epoch_end_offset(std::optional<Epoch> current_leader_epoch, Epoch epoch,
                                                            bool leader_only) const {
  const auto checked = core_.check(current_leader_epoch, leader_only);
  if (!checked) return checked.error();
  // A copy responds as if the epoch of its leader began at its end.
  const std::optional<Epoch> latest = core_.log->leader_epochs().latest_epoch();
  if (!core_.state.has_own_epochs() && latest.value_or(kNoEpoch) < epoch && epoch <= core_.state.leader_epoch())
    return storage::EpochEnd{latest.value_or(epoch), core_.log->log_end_offset()};
  const auto end = core_.log->leader_epochs().end_offset_for(epoch, core_.log->log_end_offset());
  return storage::EpochEnd{end.epoch, end.end_offset};
}

bool PartitionReader::has_to_read(const PartitionFetch& fetch, const FetchReader& reader) const {
  if (core_.stopped) return false;
  storage::Log& log = *core_.log;
  const Offset from = fetch.fetch_offset;
  const bool has_room = fetch.bytes_max > 0 || fetch.at_least_one_batch;
  return (has_room && from < upper_bound(reader.isolation)) || from < log.log_start_offset() ||
         log.log_end_offset() < from || log.tiering().is_remote(from) || log.gaps().first(from);
}

Result<PartitionRead> PartitionReader::respond_without_records(const PartitionFetch& fetch, const FetchReader& reader) {
  const auto checked = core_.check(fetch.current_leader_epoch, reader.leader_only);
  if (!checked) return checked.error();
  auto response = begin_response(fetch, reader);
  if (!response || response->redirects()) return response;
  if (reader.isolation == FetchIsolation::txn_committed) response->aborted_transactions.emplace();
  const auto ended = end_response(fetch, reader, core_.log->log_end_offset(), *response);
  if (!ended) return ended.error();
  return response;
}

void PartitionReader::update_offsets(PartitionRead& response) const {
  response.moves = core_.moves;
  response.high_watermark = core_.state.high_watermark();
  response.last_stable_offset = core_.log->last_stable_offset();
  response.log_start_offset = core_.log->log_start_offset();
}

Result<PartitionRead> PartitionReader::begin_response(const PartitionFetch& fetch, const FetchReader& reader) {
  if (!core_.state.is_leader()) core_.partition.follower().note_consumer();
  PartitionRead response;
  update_offsets(response);
  if (reader.near) response.preferred_read_replica = core_.state.nearest_replica(*reader.near, fetch.fetch_offset);
  if (response.redirects()) return response;
  if (reader.follower != kNoNode) {
    const auto recognised = check_follower(fetch, reader);
    if (!recognised) return recognised.error();
  }
  const auto divergence = find_divergence(fetch);
  if (!divergence) return divergence.error();
  response.diverging_epoch = *divergence;
  return response;
}

// `end_offset` is that from before the read: what is appended meanwhile must not make a follower look late.
Result<void> PartitionReader::end_response(const PartitionFetch& fetch, const FetchReader& reader, Offset end_offset,
                                           PartitionRead& response) {
  if (reader.follower != kNoNode && fetch.counts_as_fetch) {
    const auto recorded = record_follower(fetch, reader, end_offset);
    if (!recorded) return recorded;
  }
  if (reader.follower != kNoNode && core_.throttled.as_leader) throttle(reader, response);
  response.is_idle = response.records.size_bytes == 0 && is_idle(fetch, reader);
  return ok();
}

Task<Result<PartitionRead>> PartitionReader::read(PartitionFetch fetch, FetchReader reader) {
  const auto self = core_.partition.shared_from_this();
  const auto checked = core_.check(fetch.current_leader_epoch, reader.leader_only);
  if (!checked) co_return checked.error();
  const Offset requested = fetch.fetch_offset;
  if (!pass_gaps(*core_.log, reader, fetch)) co_return ReplicaErrc::kafka_storage_error;
  if (!fetch.only_locates) count_event(core_.id.key.topic_id, TopicEvent::fetches);
  auto response = begin_response(fetch, reader);
  if (response && requested < fetch.fetch_offset) response->log_start_offset = fetch.fetch_offset;
  if (!response || response->redirects()) co_return response;

  const auto log = core_.log;
  const Offset end_offset = log->log_end_offset();
  const Epoch leader_epoch = core_.state.leader_epoch();
  auto slice = co_await log->reader().read(fetch.fetch_offset, fetch.bytes_max, fetch.at_least_one_batch,
                                           upper_bound(reader.isolation));
  if (slice && reader.isolation == FetchIsolation::txn_committed) {
    const std::uint64_t truncations = log->tiering().truncations();
    const auto aborted = co_await aborted_transactions(*log, *slice, fetch);
    // After a move to another directory the old indexes may be deleted, and the new ones describe other segments.
    // Local retention removes indexes too, and a repair rebuilds them.
    if (log != core_.log || truncations != log->tiering().truncations() || log->tiering().is_remote(fetch.fetch_offset))
      co_return co_await read(fetch, reader);
    if (!aborted) co_await core_.partition.recopier().rebuild_transaction_index();
    if (!aborted) co_return failures_.failed(aborted.error());
    response->aborted_transactions = as_told(*aborted);
  }
  if (slice && !fetch.only_locates && !log->reader().use_recent_copy(*slice) && log->encryption() != nullptr)
    slice = co_await decrypted(log.get(), std::move(*slice), fetch.at_least_one_batch);
  if (!slice) {
    if (core_.log->tiering().is_remote(fetch.fetch_offset)) co_return co_await read_remote(fetch, reader, *response);
    if (slice.error() == storage::Errc::offset_out_of_range) co_return ReplicaErrc::offset_out_of_range;
    const auto recovered = co_await failures_.recover_from_read(*log, slice.error(), reader.waits_for_repair);
    // Clients retry this error, and give up at CORRUPT_MESSAGE.
    if (!recovered && log->gaps().first()) co_return ReplicaErrc::kafka_storage_error;
    if (!recovered) co_return recovered.error();
    co_return co_await read(fetch, reader);
  }
  set_records(*response, std::move(*slice));
  if (reader.follower != kNoNode && fetch.counts_as_fetch && !core_.has_led_since(leader_epoch))
    co_return ReplicaErrc::not_leader_or_follower;  // The logs may differ now.
  const auto ended = end_response(fetch, reader, end_offset, *response);
  if (!ended) co_return ended.error();
  co_return response;
}

Task<Result<PartitionRead>> PartitionReader::read_remote(PartitionFetch fetch, FetchReader reader,
                                                         PartitionRead response) {
  response.is_remote = true;
  const Offset upper = upper_bound(reader.isolation);
  const bool wants_records =
      reader.follower == kNoNode && fetch.remote_wait != RemoteWait::never && !fetch.only_locates;
  if (!wants_records || upper <= fetch.fetch_offset) co_return response;
  if (core_.host.remote_logs == nullptr) co_return ReplicaErrc::kafka_storage_error;
  const bool reads_committed = reader.isolation == FetchIsolation::txn_committed;
  auto remote = co_await core_.host.remote_logs->read(core_.partition, fetch, upper, reads_committed);
  // A replica that has lost its role may not know that segments were replaced or deleted.
  const auto checked = core_.check(fetch.current_leader_epoch, reader.leader_only);
  if (!checked) co_return checked.error();
  if (fetch.fetch_offset < core_.log->log_start_offset()) co_return ReplicaErrc::offset_out_of_range;
  if (!remote) co_return remote.error();
  if (remote->continues_at) {
    fetch.fetch_offset = *remote->continues_at;
    fetch.last_fetched_epoch.reset();
    co_return co_await read(fetch, reader);
  }
  response.records = std::move(remote->records);
  if (reads_committed) response.aborted_transactions = std::move(remote->aborted);
  co_return response;
}

// Two results change without a move: whether a follower may join the ISR, and which follower a consumer should use.
bool PartitionReader::is_idle(const PartitionFetch& fetch, const FetchReader& reader) const {
  if (fetch.fetch_offset < upper_bound(reader.isolation)) return false;
  if (reader.follower != kNoNode) return fetch.counts_as_fetch && core_.state.isr().contains(reader.follower);
  if (!reader.near || std::ranges::count(*reader.near, core_.host.replication.self) > 0) return true;
  return std::ranges::none_of(*reader.near, [this](NodeId broker) { return core_.state.has_follower(broker); });
}

// A follower that is in sync gets everything, so that it stays so.
void PartitionReader::throttle(const FetchReader& reader, PartitionRead& answer) {
  if (core_.host.quotas == nullptr) return;
  ReplicationQuota& quota = core_.host.quotas->leader;
  const Instant now = core_.host.shard.clock().now();
  if (!core_.state.isr().contains(reader.follower) && quota.is_exceeded(now)) set_records(answer, {});
  quota.record(answer.records.size_bytes, now);
}

// A replica that the newest assignment does not name is told to retry in the terms that it understands.  A
// broker that would store a plain copy of an encrypted log gets nothing, and so never is in sync.
Result<void> PartitionReader::check_follower(const PartitionFetch& fetch, const FetchReader& reader) const {
  if (!core_.state.has_follower(reader.follower))
    return fetch.current_leader_epoch ? ReplicaErrc::unknown_leader_epoch : ReplicaErrc::not_leader_or_follower;
  // It is not known yet where such a follower has diverged.
  if (lacks_remote_epoch(*core_.log, fetch.last_fetched_epoch) && !core_.state.isr().contains(reader.follower))
    return ReplicaErrc::not_leader_or_follower;
  if (core_.log->encryption() == nullptr) return ok();
  if (core_.host.can_encrypt && core_.host.can_encrypt(reader.follower, reader.follower_epoch)) return ok();
  // The follower has restarted, and this broker has not read its new registration yet.
  if (core_.host.can_encrypt && core_.host.can_encrypt(reader.follower, -1)) return ReplicaErrc::not_leader_or_follower;
  log_follower_without_keys(core_.id, reader.follower, core_.host.shard.clock().now());
  return ReplicaErrc::kafka_storage_error;
}

Result<void> PartitionReader::record_follower(const PartitionFetch& fetch, const FetchReader& reader,
                                              Offset leader_end_offset) {
  const auto outcome = core_.state.follower_fetched(
      {reader.follower, fetch.fetch_offset, fetch.follower_log_start, leader_end_offset, reader.follower_epoch},
      core_.host.shard.clock().now());
  if (outcome.verdict != storage::FollowerVerdict::recorded) return ReplicaErrc::not_leader_or_follower;
  const auto& effects = outcome.effects;
  const bool is_unusual = effects.proposal || effects.low_watermark_moved;
  if (is_unusual || effects.high_watermark) core_.carry_out(effects, is_unusual ? Move::any : Move::high_watermark);
  if (core_.state.has_lagging_follower()) core_.partition.log_moved();  // It may have lost records: check the ISR.
  return ok();
}

Result<std::optional<storage::EpochEnd>> PartitionReader::find_divergence(const PartitionFetch& fetch) const {
  if (!fetch.last_fetched_epoch) return std::optional<storage::EpochEnd>{};
  const Epoch last_epoch = *fetch.last_fetched_epoch;
  const Epoch possible_epoch = has_impossible_epoch(*core_.log, fetch) ? Epoch{last_epoch.value - 1} : last_epoch;
  const auto end = epoch_end_offset(fetch.current_leader_epoch, possible_epoch, false);
  if (!end) return end.error();
  if (end->end_offset == kNoOffset || end->epoch == kNoEpoch) return ReplicaErrc::offset_out_of_range;
  if (fetch.fetch_offset < core_.log->log_start_offset()) return ReplicaErrc::offset_out_of_range;
  const bool diverges = end->epoch < last_epoch || end->end_offset < fetch.fetch_offset;
  // The epochs in a gap may be unknown, and the reader may have its only copy.
  if (diverges && core_.log->gaps().first(end->end_offset + -1)) return ReplicaErrc::kafka_storage_error;
  return diverges ? std::optional(*end) : std::nullopt;
}

Offset PartitionReader::upper_bound(FetchIsolation isolation) const {
  switch (isolation) {
    case FetchIsolation::log_end:
      return core_.log->log_end_offset();
    case FetchIsolation::high_watermark:
      return core_.state.high_watermark();
    case FetchIsolation::txn_committed:
      return core_.log->last_stable_offset();
  }
  return core_.state.high_watermark();
}

Task<Result<std::optional<storage::TimestampedOffset>>> PartitionReader::offset_for(
    std::int64_t timestamp, std::optional<FetchIsolation> isolation, std::optional<Epoch> current_leader_epoch,
    bool leader_only, LookupTime time) {
  using Found = std::optional<storage::TimestampedOffset>;
  const auto self = core_.partition.shared_from_this();
  const auto checked = core_.check(current_leader_epoch, leader_only);
  if (!checked) co_return checked.error();

  const Offset last_fetchable = upper_bound(isolation.value_or(FetchIsolation::log_end));
  // A new leader does not know yet how much of the former epochs is committed (KIP-207).
  const bool is_lagging =
      isolation && core_.state.leader_epoch_start() && core_.state.high_watermark() < *core_.state.leader_epoch_start();

  switch (timestamp) {
    case kLatestTimestamp:
      if (is_lagging) co_return ReplicaErrc::offset_not_available;
      // The next records of a copy have lower epochs than its leader, and clients order positions by epoch.
      if (!core_.state.has_own_epochs())
        co_return Found{{kNoTimestamp, last_fetchable,
                         core_.log->leader_epochs().epoch_for_offset(last_fetchable).value_or(kNoEpoch)}};
      co_return Found{{kNoTimestamp, last_fetchable, core_.state.leader_epoch()}};
    case kEarliestTimestamp:
      co_return Found{core_.log->reader().earliest_offset()};
    case kEarliestLocalTimestamp:
    case kLatestTieredTimestamp:
    case kEarliestPendingUploadTimestamp:
      co_return Found{tiered_offset(*core_.log, timestamp)};
    default:
      break;
  }

  const auto found = co_await search_by_time(timestamp, time);
  if (!found) co_return found.error();
  if (*found && (*found)->offset < last_fetchable) co_return *found;
  if (is_lagging) co_return ReplicaErrc::offset_not_available;
  co_return Found{};
}

// The largest timestamp is searched only in the local segments, as in Kafka.
Task<Result<std::optional<storage::TimestampedOffset>>> PartitionReader::search_by_time(std::int64_t timestamp,
                                                                                        LookupTime time) {
  for (;;) {
    if (core_.stopped) co_return *core_.stopped;
    const auto log = core_.log;
    if (log->gaps().first()) co_return ReplicaErrc::kafka_storage_error;
    const Offset local_start = log->tiering().local_start_offset();
    Result<std::optional<storage::TimestampedOffset>> found;
    if (timestamp != kMaxTimestamp && log->tiering().has_remote_part()) {
      if (core_.host.remote_logs == nullptr) co_return ReplicaErrc::kafka_storage_error;
      found = co_await core_.host.remote_logs->offset_for(core_.partition, timestamp, time);
      if (!found || *found) co_return found;
    }
    if (timestamp == kMaxTimestamp) {
      found = co_await log->reader().offset_of_max_timestamp();
    } else {
      found = co_await log->reader().offset_for_timestamp(timestamp);
    }
    if (log->tiering().is_remote(local_start)) continue;  // Both searches may have missed a segment.
    if (found) co_return found;
    const auto recovered = co_await failures_.recover_from_read(*log, found.error());
    if (!recovered) co_return recovered.error();
  }
}

}  // namespace muir::server
