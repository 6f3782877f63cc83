#include "storage/log/log_appender.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

#include "storage/disk/memory_file.h"
#include "storage/log/batches/aborted_txn.h"
#include "storage/log/batches/old_message_header.h"
#include "storage/log/batches/record_validator.h"
#include "storage/log/files/disk_blocks.h"
#include "storage/log/files/errc.h"
#include "storage/log/producers/gathered_appends.h"
#include "storage/log/segment/log_encryption.h"
#include "wire/record/legacy_batch.h"

namespace muir::storage {
namespace {

// A message of format 0 or 1, which a leader, or a log that is being moved, still has.
Result<BatchHeader> old_message_of(const wire::BatchWalker::Step& step, AppendOrigin origin) {
  if (origin != AppendOrigin::replication) return Errc::unsupported_message_format;
  const auto message = wire::LegacyBatchView::parse(step.bytes);
  if (!message || !message->crc_is_valid()) return Errc::corrupt_batch;
  return header_of_old_message(step.bytes, step.frame);
}

// What is unfolded on a shard of one batch: some 200 microseconds.  gzip takes five times as long as the others, and to
// compress takes longer than to unfold.
constexpr std::size_t kUnfoldedHereMax = 256 << 10;
constexpr std::size_t kGzipUnfoldedHereMax = 64 << 10;
constexpr std::size_t kRewrittenHereMax = 16 << 10;
constexpr std::size_t kSlowlyRewrittenHereMax = 256;  // zstd at level 22 takes more than a microsecond for each byte.

// What is checked on a shard of a batch that is not compressed.  The largest that Kafka's defaults allow has 1 MiB.
constexpr std::size_t kPlainHereMax = 2 << 20;

// Returns whether the topic compresses at a higher level than the default of its codec.
bool compresses_slowly(const LogConfig& config) {
  using enum wire::CompressionType;
  constexpr int kGzipDefault = 6, kLz4Default = 9, kZstdDefault = 3;
  return (config.compression == gzip && config.compression_gzip_level > kGzipDefault) ||
         (config.compression == lz4 && config.compression_lz4_level > kLz4Default) ||
         (config.compression == zstd && config.compression_zstd_level > kZstdDefault);
}

// How much of `records` may be unfolded on a shard.  Nothing: it is to be done aside at once, since there will be more.
std::optional<std::size_t> unfolded_here_max(ByteView records, const LogConfig& config, std::size_t compressed_max) {
  using wire::CompressionType;
  const auto batch = wire::BatchView::parse(records);
  if (!batch || !batch->compression_is_known()) return kUnfoldedHereMax;
  const CompressionType from = batch->compression();
  const CompressionType to = config.compression.value_or(from);
  std::size_t max = kUnfoldedHereMax;
  if (from == CompressionType::gzip) max = kGzipUnfoldedHereMax;
  if (from != to) max = compresses_slowly(config) ? kSlowlyRewrittenHereMax : kRewrittenHereMax;
  const bool stays_plain = from == CompressionType::none && to == from;
  if (records.size() > (stays_plain ? kPlainHereMax : std::min(max, compressed_max))) return std::nullopt;
  return max;
}

bool is_control_batch(ByteView records) {
  const auto batch = wire::BatchView::parse(records);
  return batch && batch->is_control();
}

// Its buffers are large and outlive no call: one serves all logs of a thread, be it a shard's or one of the pool.
RecordValidator& validator_of_this_thread() {
  thread_local RecordValidator validator;
  return validator;
}

// Removes the epochs of batches that were not written, and the empty segment that began with them after a gap.  The
// next leader may send other batches.  Takes the log offline and returns false if that fails.
Task<bool> undo_failed_copy(LogState& log) {
  log.epochs.truncate_from_end(log.log_end_offset);
  if (!log.usable() || log.segments.active()->base_offset() <= log.log_end_offset) co_return true;
  const auto flush = co_await log.flushes.turn();
  const auto unused = log.segments.remove(log.segments.size() - 1);
  log.flushed.truncated_to(log.log_end_offset);
  log.producers.set_end_offset(log.log_end_offset);
  auto undone = co_await log.discard(unused);
  if (undone) undone = co_await log.disk.sync_directory(log.directory);
  if (undone) undone = co_await log.segments.active()->open_for_append();
  if (!undone) log.offline = true;
  co_return undone.has_value();
}

// Keeps a copy of the batches that a leader has just written from `position` on.
void keep_recent_copy(LogState& log, std::uint32_t position, std::span<const ByteView> parts) {
  const Segment& active = *log.segments.active();
  std::size_t size_bytes = 0;
  for (const ByteView part : parts) size_bytes += part.size();
  if (size_bytes > RecentCopy::kBytesMax) return;
  const auto copy = RecentCopy::allocate(size_bytes);
  std::byte* end = copy->bytes().data();
  for (const ByteView part : parts) end = std::copy_n(part.data(), part.size(), end);
  log.positions.recent_copy() = {active.base_offset(), position, active.size_bytes() - position, copy};
}

bool skips_offsets(const AppendBatches& batches, Offset end) {
  for (const BatchHeader& header : batches.headers)
    if (std::exchange(end, header.last_offset() + 1) != header.base_offset) return true;
  return false;
}

// A replica that copies compacted records skips offsets in most appends, and needs a sync only for the first.
Task<Result<void>> update_mark(LogState& log, bool skips) {
  LogMark::Facts facts = log.mark.facts();
  facts.skips_end = skips ? kSkipsAnywhere : log.log_end_offset;
  Result<void> done = ok();
  if (facts.skips_end < log.mark.skips_end() || !log.mark.exists()) {
    done = co_await log.mark.store(facts);
    log.names.note_change();
  }
  if (done && skips) done = co_await log.allow_skips_before(kSkipsAnywhere);
  co_return done ? done : log.failed(done.error());
}

// A closed segment below the checkpointed recovery point is not recovered, so its records, indexes and epochs must be
// on stable storage by then.  Only the mark lets recovery tell the lost end of a closed segment from a gap of
// compaction.
Task<Result<void>> sync_before_roll(LogState& log, Segment& old, Offset next_base_offset) {
  const Offset checkpoint = log.flushed.checkpoint_max();
  const bool may_skip = log.config.cleanup_compact || (log.needs_mark() && next_base_offset <= log.mark.skips_end());
  if (!may_skip && log.needs_mark()) {
    const auto marked = co_await log.mark.sync();
    if (!marked) co_return marked;
  }
  if (checkpoint <= old.base_offset() && !may_skip) co_return ok();
  const bool needs_epochs = checkpoint >= log.log_end_offset && checkpoint > log.flushed.recovery_point();
  auto synced = co_await old.sync(true);
  if (synced && needs_epochs) synced = co_await log.write_epochs();
  if (synced && needs_epochs) synced = co_await log.epochs.sync();
  if (synced && (needs_epochs || may_skip)) synced = co_await log.disk.sync_directory(log.directory);
  co_return synced;
}

}  // namespace

Task<Result<void>> LogAppender::assign_epoch_start_offset(Epoch epoch, Offset start_offset) {
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  // A later epoch comes from a damaged batch, which followers reject until a reader has corrected it.
  if (epoch < state_.epochs.epochs().latest_epoch() && state_.fills_gaps) {
    const EpochEntry first = *state_.epochs.epochs().earliest();
    if (epoch < first.epoch) state_.epochs.assign(Epoch{std::max(epoch.value - 1, 0)}, first.start_offset);
    for (const auto& segment : state_.segments) segment->forget_verified();
  }
  state_.epochs.assign(epoch, start_offset);
  co_return ok();
}

void LogAppender::forget_expired_producers() {
  state_.producers.remove_expired(state_.clock.expiry_ms(), state_.config.producer_id_expiration_ms);
  guards_.remove_expired(state_.clock.wall_ms(), state_.config.producer_id_expiration_ms);
}

void LogAppender::forget_idle_producers(std::int64_t producer_idle_ms, std::int64_t verification_idle_ms) {
  state_.producers_removed_since_roll += state_.producers.remove_idle(state_.clock.wall_ms(), producer_idle_ms);
  guards_.remove_expired(state_.clock.wall_ms(), verification_idle_ms);
}

Task<Result<AppendInfo>> LogAppender::append_as_leader(MutableByteView records, Epoch leader_epoch, AppendOrigin origin,
                                                       RecordRejection* rejection, TransactionChecks checks) {
  if (origin == AppendOrigin::replication || origin == AppendOrigin::raft_leader) {
    auto given = co_await append_given(records, leader_epoch, origin);
    co_return given;
  }
  LeaderAppend append{records, origin, checks};
  LeaderAppend* const only = &append;
  co_await append_together({&only, 1}, leader_epoch);
  if (!append.info && rejection != nullptr) *rejection = std::move(append.rejection);
  co_return append.info;
}

Task<void> LogAppender::append_together(std::span<LeaderAppend* const> appends, Epoch leader_epoch) {
  const auto turn = co_await state_.changes.turn();
  GatheredAppends gathered(appends.size());
  for (LeaderAppend* append : appends) {
    AppendBatches batches{append->origin, append->checks, &append->info};
    auto taken = co_await validate_at(gathered.end_offset(state_.log_end_offset), leader_epoch, *append, batches);
    // If this write fails, the offsets of `batches` are wrong, so it fails too.
    if (taken && !may_join(gathered, batches)) taken = co_await write(gathered);
    if (taken) taken = co_await gather(batches, gathered);
    if (!taken) append->info = taken.error();
  }
  static_cast<void>(co_await write(gathered));
}

Task<Result<void>> LogAppender::validate_at(Offset next_offset, Epoch leader_epoch, LeaderAppend& append,
                                            AppendBatches& batches) {
  const MutableByteView records = append.records;
  AppendTarget target{.topic = state_.name.topic, .partition = state_.name.partition, .next_offset = next_offset};
  target.leader_epoch = leader_epoch;
  target.summary = append.summary;
  target.now_ms = state_.clock.wall_ms();
  target.from_client = append.origin == AppendOrigin::client;
  target.ignores_batch_size = !target.from_client && is_control_batch(records);  // Or its transaction never ends.
  RecordRejection refusal;
  Result<void> validated = Errc::record_too_large;
  const auto here_max = unfolded_here_max(records, state_.config, compressed_here_bytes_max_);
  // The estimate rises slowly, so that it follows records that compress less.
  if (records.size() > compressed_here_bytes_max_) compressed_here_bytes_max_ += 1 + compressed_here_bytes_max_ / 256;
  if (here_max) {
    target.unfolded_bytes_max = *here_max;
    validated = validate(records, state_.config, target, batches, refusal);
  }
  const bool may_unfold_further = std::cmp_greater(state_.config.decompressed_batch_max_bytes, here_max.value_or(0));
  if (!validated && validated.error() == Errc::record_too_large && may_unfold_further) {
    const auto aside = co_await validate_aside(records, target, batches, refusal);
    validated = aside;
    if (validated && here_max) compressed_here_bytes_max_ = records.size() - records.size() / 8;
  }
  if (!validated) append.rejection = std::move(refusal);
  co_return validated;
}

Result<void> LogAppender::validate(MutableByteView records, const LogConfig& config, const AppendTarget& target,
                                   AppendBatches& batches, RecordRejection& rejection) {
  auto validated = validator_of_this_thread().validate(records, config, target);
  if (!validated) {
    rejection = std::move(validated).error();
    return rejection.error;
  }
  batches.bytes = validated->bytes;
  if (validated->is_rewritten) {
    // Another log may need the validator before the disk has answered.
    batches.rewritten.assign(validated->bytes.begin(), validated->bytes.end());
    batches.bytes = batches.rewritten;
  }
  batches.log_append_time = validated->log_append_time;
  const auto batch = wire::BatchView::parse(batches.bytes);
  CHECK(batch && batch->size_bytes() == batches.bytes.size());
  batches.add(*batch);
  return ok();
}

// What may take long is done where it holds up nobody but this log's next append.
Task<Result<void>> LogAppender::validate_aside(MutableByteView records, const AppendTarget& target,
                                               AppendBatches& batches, RecordRejection& rejection) {
  const LogConfig config = state_.config;  // What changes meanwhile counts from the next batch on.
  AppendTarget unbounded = target;
  unbounded.unfolded_bytes_max = std::numeric_limits<std::size_t>::max();
  Result<void> validated = ok();
  const auto done =
      co_await state_.disk.aside([&] { validated = validate(records, config, unbounded, batches, rejection); });
  if (!done) co_return done.error();
  co_return validated;
}

Task<Result<AppendInfo>> LogAppender::append_as_follower(ByteView records, Epoch leader_epoch) {
  auto given = co_await append_given(records, leader_epoch, AppendOrigin::replication);
  if (!given || !flusher_.flush_is_due()) co_return given;
  const auto flushed = co_await flusher_.flush();
  if (!flushed) co_return flushed.error();
  co_return given;
}

// Takes the batches of `records` up to the first that its origin may not hand over now.
Result<void> LogAppender::take_given(ByteView records, Epoch leader_epoch, AppendBatches& batches) {
  wire::BatchWalker walker(records);
  for (;;) {
    const auto step = walker.next();
    if (!step) return Errc::corrupt_batch;
    if (!*step) return ok();
    const auto batch = wire::BatchView::parse((*step)->bytes);
    if (!batch && batch.error() == wire::RecordErrc::old_format) {
      if (state_.encryption) return Errc::unsupported_message_format;  // Only format v2 can be encrypted.
      const auto header = old_message_of(**step, batches.origin);
      if (!header) return header.error();
      batches.add(*header, std::nullopt);
    } else {
      if (!batch) return Errc::corrupt_batch;
      const bool from_raft = batches.origin == AppendOrigin::raft_leader;
      if (from_raft && batch->leader_epoch() != leader_epoch) return Errc::invalid_record;
      // The leader has moved on; what it wrote since is fetched again under the epoch it wrote it in (KAFKA-18723).
      if (!from_raft && batch->leader_epoch() > leader_epoch) return ok();
      if (!batch->crc_is_valid()) return Errc::corrupt_batch;
      batches.add(*batch);
    }
    if (!batches.offsets_increase) return Errc::offsets_out_of_order;
    batches.bytes = records.first(walker.position());
  }
}

Task<Result<AppendInfo>> LogAppender::append_given(ByteView records, Epoch leader_epoch, AppendOrigin origin) {
  Result<AppendInfo> info;
  AppendBatches batches{origin, {}, &info};
  Result<void> taken = ok();
  if (records.size() > kPlainHereMax) {
    const auto done = co_await state_.disk.aside([&] { taken = take_given(records, leader_epoch, batches); });
    if (!done) co_return done.error();
  } else {
    taken = take_given(records, leader_epoch, batches);
  }
  if (!taken) co_return taken.error();
  const auto turn = co_await state_.changes.turn();
  if (!batches.headers.empty() && batches.headers.front().base_offset < state_.log_end_offset) {
    co_return Errc::unexpected_append_offset;
  }
  GatheredAppends gathered(1);
  taken = co_await gather(batches, gathered);
  if (taken) taken = co_await write(gathered);
  if (!taken && origin == AppendOrigin::replication) {
    const bool is_undone = co_await undo_failed_copy(state_);
    if (!is_undone) co_return Errc::log_offline;
  }
  if (!taken) co_return taken.error();
  co_return info;
}

// Returns whether the files become the same as if the gathered appends were written before `next`.  The first batch of
// a segment decides when it is rolled, so it is written alone.
bool LogAppender::may_join(const GatheredAppends& gathered, const AppendBatches& next) const {
  if (gathered.is_empty()) return true;
  const Segment& active = *state_.segments.active();
  const std::size_t count = gathered.appends().size();
  const std::size_t size = stored_bytes(gathered.size_bytes() + next.bytes.size(), count + 1);
  return gathered.has_room_for(next) && active.size_bytes() > 0 && active.has_index_room(count) &&
         !active.should_roll(state_.config, next.max_timestamp, next.headers.back().last_offset(), size,
                             state_.clock.wall_ms());
}

std::size_t LogAppender::stored_bytes(std::size_t bytes, std::size_t batch_count) const {
  return bytes + (state_.encryption ? batch_count * kEncryptionTrailerBytes : 0);
}

// Checks `batches` against the state of the log and sets their result.  Moves them to `gathered`, unless there is
// nothing to write.
Task<Result<void>> LogAppender::gather(AppendBatches& batches, GatheredAppends& gathered) {
  const auto may = state_.usable();
  if (!may) co_return may;
  *batches.result = AppendInfo{.log_start_offset = state_.log_start_offset};
  if (batches.headers.empty()) co_return ok();
  AppendInfo& info = **batches.result;
  info.first_offset = batches.headers.front().base_offset;
  info.last_offset = batches.headers.back().last_offset();
  info.max_timestamp = batches.max_timestamp;
  info.log_append_time = batches.log_append_time;
  info.size_bytes = batches.bytes.size();

  if (state_.encryption) {
    const auto prepared = co_await state_.encryption->prepare_for_writing();
    if (!prepared) co_return state_.failed(prepared.error());
  }
  if (state_.needs_mark() || state_.mark.exists()) {
    const bool skips = skips_offsets(batches, gathered.end_offset(state_.log_end_offset));
    if (skips || state_.mark.skips_end() == kSkipsAnywhere) {
      const auto marked = co_await update_mark(state_, skips);
      if (!marked) co_return marked;
    }
  }
  for (const BatchHeader& header : batches.headers) state_.epochs.assign(header.leader_epoch, header.base_offset);
  // A replica must take what its leader has, also after segment.bytes was lowered.  That gets a segment of its own.
  const bool is_too_large = batches.bytes.size() > static_cast<std::size_t>(state_.config.segment_bytes);
  if (is_too_large && batches.origin != AppendOrigin::replication) co_return Errc::batch_list_too_large;
  const std::size_t size = stored_bytes(batches.bytes.size(), batches.headers.size());
  if (gathered.is_empty() && state_.segments.active()->should_roll(state_.config, info.max_timestamp, info.last_offset,
                                                                   size, state_.clock.wall_ms())) {
    const std::uint64_t snapshots_before = state_.snapshots.disk_bytes();
    const auto rolled = co_await roll_to(std::max(info.first_offset, state_.log_end_offset));
    if (!rolled) co_return rolled;
    // A closed segment has a time index, and usually a snapshot.
    info.roll_bytes = static_cast<std::uint32_t>(
        kDiskBlockBytes + std::max(state_.snapshots.disk_bytes(), snapshots_before) - snapshots_before);
  }
  const auto checked = check_producers(batches, gathered, info);
  if (checked && !info.is_duplicate) gathered.add(std::move(batches));
  co_return checked;
}

// Sets `batches.changes`.  For a duplicate it sets `info` to that of the original.
Result<void> LogAppender::check_producers(AppendBatches& batches, const GatheredAppends& gathered,
                                          AppendInfo& info) const {
  // may_join() has checked the sequence of a batch that follows a gathered one; the state does not know that one yet.
  const BatchHeader& first = batches.headers.front();
  const bool is_in_sequence = first.has_producer_id() && gathered.last_batch_of(first.producer_id) != nullptr;
  const AppendOrigin origin = batches.checks.marker_resets_epochs ? AppendOrigin::replication : batches.origin;
  auto& changes = batches.changes.emplace(state_.producers, is_in_sequence ? AppendOrigin::coordinator : origin);
  for (std::size_t i = 0; i < batches.headers.size(); ++i) {
    const BatchHeader& header = batches.headers[i];
    if (!header.has_producer_id()) continue;
    const bool may_repeat = batches.origin == AppendOrigin::client;
    if (const BatchMetadata* const original = may_repeat ? state_.producers.find_duplicate(header) : nullptr) {
      info.first_offset = original->first_offset();
      info.last_offset = original->last_offset;
      info.log_append_time = original->timestamp;
      info.is_duplicate = true;
      return ok();
    }
    if (origin != AppendOrigin::replication) {
      const auto guarded = guards_.check(header, batches.origin, batches.checks, state_.producers);
      if (!guarded) return guarded;
    }
    const auto added = changes.add(header, batches.markers[i]);
    if (!added) return added;
  }
  return ok();
}

// Writes and empties `gathered`.  A failed write is cut off, so on a full disk the appends are written again one by
// one.  The first that does not fit fails, and so do those after it, whose offsets would leave a gap.
Task<Result<void>> LogAppender::write(GatheredAppends& gathered) {
  std::span<const AppendBatches> rest = gathered.appends();
  if (rest.empty()) co_return ok();
  auto written = co_await write_at_once(rest);
  const bool may_fit_in_part = !written && written.error() == Errc::disk_full && rest.size() > 1;
  for (; may_fit_in_part && !rest.empty(); rest = rest.subspan(1)) {
    written = co_await write_at_once(rest.first(1));
    if (!written) break;
  }
  if (!written) {
    for (const AppendBatches& batches : rest) *batches.result = written.error();
  }
  gathered.clear();
  co_return written;
}

// Writes all of `appends` or nothing.
Task<Result<void>> LogAppender::write_at_once(std::span<const AppendBatches> appends) {
  const auto may = state_.usable();
  if (!may) co_return may;
  boost::container::small_vector<ByteView, 8> parts;
  boost::container::small_vector<BatchHeader, 8> headers;
  for (const AppendBatches& batches : appends) {
    parts.push_back(batches.bytes);
    headers.insert(headers.end(), batches.headers.begin(), batches.headers.end());
  }
  const std::uint32_t position = state_.segments.active()->size_bytes();
  auto writing = state_.encryption ? write_encrypted(appends, {headers.data(), headers.size()})
                                   : write_batches({parts.data(), parts.size()}, {headers.data(), headers.size()});
  const auto written = co_await writing;
  if (!written) co_return written;
  const AppendOrigin origin = appends.front().origin;
  if (origin == AppendOrigin::client || origin == AppendOrigin::coordinator)
    keep_recent_copy(state_, position, {parts.data(), parts.size()});
  std::vector<AbortedTxn> aborted;
  for (const AppendBatches& batches : appends) state_.producers.apply(*batches.changes, &aborted);
  for (const AbortedTxn& txn : aborted) CHECK(state_.segments.active()->transaction_index().append(txn));
  for (const BatchHeader& header : headers) {
    guards_.appended(header);
    if (header.has_producer_id())
      state_.producers.note_append(header.producer_id, state_.segments.active()->modified_ms());
  }
  state_.producers.set_end_offset(state_.log_end_offset);
  co_return ok();
}

Task<Result<void>> LogAppender::write_batches(std::span<const ByteView> parts, std::span<const BatchHeader> headers) {
  const auto active = state_.segments.active();
  std::uint32_t position = active->size_bytes();
  bool cut_back = true;
  const auto written = co_await active->append(parts, headers, state_.clock.wall_ms(), &cut_back);
  if (!written) {
    const Error error = state_.failed(written.error());
    if (!cut_back) state_.offline = true;
    co_return cut_back ? error : Error{Errc::log_offline};
  }
  active->note_written(state_.clock.wall_ms());
  for (const BatchHeader& header : headers) {
    state_.positions.remember(header.base_offset, active->base_offset(), position);
    position += header.size_bytes;
  }
  state_.log_end_offset = headers.back().last_offset() + 1;
  co_return ok();
}

// Changes `headers` to describe the stored batches.
Task<Result<void>> LogAppender::write_encrypted(std::span<const AppendBatches> appends,
                                                std::span<BatchHeader> headers) {
  std::size_t size = 0;
  for (BatchHeader& header : headers) {
    header.size_bytes += kEncryptionTrailerBytes;
    size += header.size_bytes;
  }
  MemoryFile buffer(size);
  const LogEncryption::Target target{state_.segments.active()->base_offset(), state_.truncations};
  MutableByteView rest = buffer.bytes();
  for (const AppendBatches& batches : appends) {
    const MutableByteView part = rest.first(stored_bytes(batches.bytes.size(), batches.headers.size()));
    const auto encrypted = co_await state_.encryption->encrypt(target, batches.bytes, part);
    if (!encrypted) co_return encrypted;
    rest = rest.subspan(part.size());
  }
  const ByteView stored = buffer.bytes();
  const auto written = co_await write_batches({&stored, 1}, headers);
  co_return written;
}

Task<Result<Offset>> LogAppender::roll() {
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may.error();
  const auto rolled = co_await roll_to(state_.log_end_offset);
  if (!rolled) co_return rolled.error();
  co_return state_.segments.active()->base_offset();
}

// Writes `old` out and creates the files of `created`.  When that fails, neither a byte nor a name of the new segment
// stays: were the old one to grow after all, an empty segment with its base offset amid it would end the log there at
// the next start.
Task<Result<void>> LogAppender::prepare_roll(std::shared_ptr<Segment> old, std::shared_ptr<Segment> created) {
  const auto closed = co_await old->become_inactive();
  if (!closed) co_return state_.failed(closed.error());
  const auto synced = co_await sync_before_roll(state_, *old, created->base_offset());
  if (!synced) {
    state_.offline = true;
    co_return Errc::log_offline;
  }
  const auto made = co_await created->create_files(state_.config);
  if (made) co_return ok();
  const Error error = state_.failed(made.error());
  auto undone = co_await created->remove_files();
  if (undone) undone = co_await state_.disk.sync_directory(state_.directory);
  if (undone) undone = co_await old->open_for_append();
  if (!undone) state_.offline = true;
  if (state_.offline) co_return Errc::log_offline;
  co_return error;
}

Task<Result<void>> LogAppender::roll_to(Offset base_offset) {
  const auto old = state_.segments.active();
  if (old->base_offset() == base_offset) co_return ok();  // It is empty: nothing to roll.
  const auto turn = co_await state_.rolls.turn();
  auto segment = std::make_shared<Segment>(Segment::Place(state_.disk, state_.directory, base_offset), state_.config,
                                           state_.clock.wall_ms());
  const auto prepared = co_await prepare_roll(old, segment);
  if (!prepared) co_return prepared;
  state_.segments.add(std::move(segment));
  state_.flushed.rolled_at(base_offset);
  state_.producers_removed_since_roll = 0;
  state_.producers.set_end_offset(base_offset);
  const auto taken = co_await state_.snapshots.take(state_.producers);
  // Without it, recovery goes on from the one before.
  if (!taken && !is_out_of_space(taken.error())) co_return state_.failed(taken.error());
  co_return ok();
}

Task<Result<void>> LogAppender::prepare_encryption() {
  if (!state_.encryption) co_return ok();
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  const auto prepared = co_await state_.encryption->prepare_for_writing();
  if (!prepared) co_return state_.failed(prepared.error());
  co_return ok();
}

}  // namespace muir::storage
