#include "server/coordinator/host/state_machine_partition.h"

#include <algorithm>
#include <span>

#include "server/coordinator/host/coordinator_measures.h"
#include "server/coordinator/host/state_ledger.h"
#include "server/errors/to_wire.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/metadata/state/internal_topics.h"
#include "server/replica/partitions/same_payer.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/troubles.h"
#include "wire/record/batch_builder.h"
#include "wire/record/compression.h"
#include "wire/record/legacy_records.h"
#include "wire/record/record.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The size of one read while loading.  Other tasks of the shard run between two reads.
constexpr std::uint64_t kLoadBytes = 1 << 20;

// The limit for a decompressed batch.  Batches that were appended here have passed a smaller limit.
constexpr std::size_t kDecompressedBytesMax = std::size_t{256} << 20;

// No client reads this log, so only a repeated load repairs its damage or hands the partition over.
constexpr std::chrono::seconds kLoadRetryPause{5};

constexpr std::chrono::milliseconds kConfirmationInterval{20};

// A control record's key: int16 version, int16 type; type 1 commits (KIP-98).
constexpr std::size_t kControlKeyBytes = 4;
constexpr std::int16_t kCommitMarker = 1;

// Returns how many of the records go into one batch, if they need not be atomic: at least one.
std::size_t records_in_next_batch(std::span<const CoordinatorRecord> records, std::size_t message_bytes_max) {
  constexpr std::size_t kRecordsMax = 500;
  const std::size_t bytes_max = std::min<std::size_t>(256 << 10, message_bytes_max / 3);  // Framing needs room.
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const CoordinatorRecord& record : records) {
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
    if (count == kRecordsMax || (count > 0 && bytes > bytes_max)) break;
    ++count;
  }
  return count;
}

// Replays a message from before Kafka 0.11.  Returns how many of its records `machine` could not read.
Result<std::size_t> replay_old(StateMachine& machine, const wire::LegacyBatchView& message) {
  wire::LegacyRecordReader reader;
  const auto records = reader.read(message, kDecompressedBytesMax);
  if (!records) return records.error();
  std::size_t unreadable = 0;
  for (const wire::RecordView& record : *records) {
    const ReplayedRecord replayed{record.offset, kNoProducerId, record.key.value_or(ByteView()), record.value};
    if (!machine.replay(replayed, false)) ++unreadable;
  }
  return unreadable;
}

CoordinatorKind coordinator_kind_of(const StoredTopic& topic) {
  if (topic == kOffsetsTopic) return CoordinatorKind::group;
  return topic == kTransactionStateTopic ? CoordinatorKind::transaction : CoordinatorKind::share;
}

}  // namespace

StateMachinePartition::StateMachinePartition(Shard& shard, std::shared_ptr<Partition> partition,
                                             MakeMachine make_machine, LogWrites writes, OnChange on_change)
    : shard_(shard),
      partition_(std::move(partition)),
      make_machine_(std::move(make_machine)),
      machine_(make_machine_()),
      writes_(writes),
      on_change_(std::move(on_change)),
      leader_epoch_(partition_->state().leader_epoch()),
      metrics_(coordinator_metrics(coordinator_kind_of(partition_->id().topic))) {}

StateMachinePartition::~StateMachinePartition() = default;

void StateMachinePartition::serve_tenants(const TenantCache& tenants) {
  ledger_ = std::make_unique<StateLedger>(shard_, tenants, *partition_, *machine_);
}

Moment StateMachinePartition::now() const {
  const Clock& clock = shard_.clock();
  const std::int64_t wall_ms = clock.wall_ms();
  return {clock.now(), wall_ms, std::max<std::int64_t>(wall_ms - clock.expiry_ms(), 0)};
}

ErrorCode StateMachinePartition::refusal() const {
  if (state_ == State::active) return ErrorCode::NONE;
  return state_ == State::loading ? ErrorCode::COORDINATOR_LOAD_IN_PROGRESS : ErrorCode::NOT_COORDINATOR;
}

// --- loading

Task<void> StateMachinePartition::load(std::shared_ptr<StateMachinePartition> predecessor) {
  const Instant began = shard_.clock().now();
  CoordinatorStopwatch stopwatch(metrics_);
  if (predecessor) {
    const auto turn = co_await predecessor->turns_.turn();  // Its last append may still be under way.
  }
  predecessor.reset();
  loaded_end_ = partition_->log().log_end_offset();
  const auto replayed = co_await replay_log(*machine_, loaded_end_);
  if (state_ != State::loading) co_return;  // Unloaded meanwhile.
  const std::string name = partition_->id().to_string();
  troubles().set(Job::coordinator, name, replayed ? "" : replayed.error().message());
  if (!replayed) {
    state_ = State::failed;
    log_error("Failed to load coordinator", field("partition", name), field("error", replayed.error().message()));
    co_return;
  }
  appended_end_ = loaded_end_;
  state_ = State::active;
  Effects effects;
  machine_->loaded(now(), effects);
  if (ledger_) ledger_->loaded();
  stopwatch.end_step(CoordinatorMeasure::load);
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(shard_.clock().now() - began);
  if (unreadable_ > 0) {
    log_warn("Skipped unreadable records", field("partition", name), field("records", unreadable_));
  }
  log_debug("Loaded coordinator", field("partition", name), field("took_ms", took.count()));
  for (auto& reply : effects.answers) reply();
  rearm();
  if (on_change_) on_change_(*this);
}

// The leader may have moved away and back if an epoch is missing, even if the partition has seen nothing of that.
bool StateMachinePartition::continue_in(const Partition& partition, Epoch leader_epoch) {
  const bool has_stayed = &partition == partition_.get() && leader_epoch.value - 1 == leader_epoch_.value &&
                          partition.state().is_leader() && partition.state().leader_epoch() == leader_epoch;
  if (!has_stayed || state_ == State::failed) return false;
  leader_epoch_ = leader_epoch;
  return true;
}

Task<Result<void>> StateMachinePartition::replay_log(StateMachine& machine, Offset end) {
  Offset next = partition_->log().log_start_offset();
  if (is_loading()) next = std::max(next, appended_end_);
  for (;;) {
    if (state_ == State::unloaded || next >= end) co_return ok();
    const Troubles::Attempt attempt(Job::coordinator, partition_->id().to_string());
    const auto bytes = co_await read_log(next, end);
    if (!bytes && is_loading()) {
      appended_end_ = next;
      shard_.timers().arm(*this, shard_.clock().now() + kLoadRetryPause);
    }
    if (!bytes) co_return bytes.error();
    if (bytes->empty()) co_return ok();  // Compaction has removed everything from here to the end.
    const auto replayed = replay_batches(machine, *bytes);
    if (!replayed) co_return replayed.error();
    if (*replayed <= next) co_return make_error_code(wire::RecordErrc::truncated);  // No batch, or the same one again.
    next = *replayed;
    if (next < end) co_await sleep_until(shard_.clock().now());  // Yields to other tasks of this shard.
  }
}

Task<Result<OwnedBytes>> StateMachinePartition::read_log(Offset from, Offset end) {
  const auto log = partition_->shared_log();
  const auto slice = co_await log->reader().read(from, kLoadBytes, true, end);
  if (!slice) {
    const auto recovered = co_await partition_->failures().recover_from_read(*log, slice.error());
    if (!recovered) co_return recovered.error();
    co_return co_await read_log(from, end);
  }
  OwnedBytes bytes(slice->bytes.size_bytes);
  if (bytes.empty()) co_return bytes;
  const auto size = co_await slice->bytes.file->read(slice->bytes.position, bytes);
  if (!size) co_return size.error();
  bytes.resize(*size);
  co_return bytes;
}

Result<Offset> StateMachinePartition::replay_batches(StateMachine& machine, ByteView bytes) {
  Offset next = kNoOffset;
  while (!bytes.empty()) {
    if (const auto message = wire::LegacyBatchView::parse(bytes)) {
      const auto unreadable = replay_old(machine, *message);
      if (!unreadable) return unreadable.error();
      unreadable_ += *unreadable;
      next = message->last_offset() + 1;
      bytes = bytes.subspan(message->size_bytes());
      continue;
    }
    const auto batch = wire::BatchView::parse(bytes);
    if (!batch) {
      // The read ended within a batch.  The next read begins with it.
      const bool is_cut = batch.error() == wire::RecordErrc::truncated || batch.error() == wire::RecordErrc::old_format;
      if (is_cut && next != kNoOffset) break;
      return batch.error();
    }
    const auto replayed = replay_batch(machine, *batch);
    if (!replayed) return replayed.error();
    next = batch->end_offset();
    bytes = bytes.subspan(batch->size_bytes());
  }
  return next;
}

Result<void> StateMachinePartition::replay_batch(StateMachine& machine, const wire::BatchView& batch) {
  wire::Decompressor decompressor;
  const auto records = decompressor.read_all(batch.compression(), batch.records(), kDecompressedBytesMax);
  if (!records) return records.error();
  wire::RecordReader reader(batch, *records);
  while (reader.has_next()) {
    wire::RecordView record;
    if (const auto read = reader.next(record); !read) return read.error();
    if (batch.is_control()) {
      if (!record.key || record.key->size() < kControlKeyBytes) continue;
      const auto type = load_big_endian<std::int16_t>(record.key->data() + 2);
      if (type <= kCommitMarker) replay_marker(machine, batch.producer_id(), type == kCommitMarker);
      continue;
    }
    const ProducerId producer = batch.is_transactional() ? batch.producer_id() : kNoProducerId;
    const ReplayedRecord replayed{record.offset, producer, record.key.value_or(ByteView()), record.value};
    if (!replay_record(machine, replayed, false)) ++unreadable_;
  }
  return ok();
}

bool StateMachinePartition::replay_record(StateMachine& machine, const ReplayedRecord& record, bool is_live) {
  if (!machine.replay(record, is_live)) return false;
  if (ledger_ && &machine == machine_.get()) ledger_->replay(record, is_live);
  return true;
}

void StateMachinePartition::replay_marker(StateMachine& machine, ProducerId producer, bool is_commit) {
  machine.replay_end_of_transaction(producer, is_commit);
  if (ledger_ && &machine == machine_.get()) ledger_->replay_end_of_transaction(producer, is_commit);
}

// --- commands

Task<ErrorCode> StateMachinePartition::execute(Decide decide, InTransaction transaction, std::string_view key) {
  ++executing_;
  Effects effects;
  const ErrorCode refused = refusal();
  ErrorCode result = refused;
  std::chrono::milliseconds delay{0};
  if (refused == ErrorCode::NONE) {
    const ErrorCode decided = co_await decide_in_turn(decide, effects, transaction, key);
    const bool has_written = decided == ErrorCode::NONE && !effects.records.empty();
    if (ledger_ && has_written && effects.records.back().value) delay = ledger_->write_delay(key);
    if (on_change_ && (has_written || !effects.imported_ids.empty())) on_change_(*this);
    result = co_await settle(std::move(effects), decided, key);
  }
  end_execution();
  if (delay.count() > 0) co_await sleep_until(Shard::current()->clock().now() + delay);
  co_return result;
}

Task<ErrorCode> StateMachinePartition::read(Read read) {
  if (!is_stalled()) {
    Decide decide = [this, &read](Moment, Effects&) { read(*machine_); };
    const ErrorCode error = co_await execute(std::move(decide));
    if (error != ErrorCode::COORDINATOR_NOT_AVAILABLE || !is_stalled()) co_return error;
  }
  ++executing_;
  const ErrorCode error = co_await read_stalled(read);
  end_execution();
  co_return error;
}

// The high watermark does not move below min.insync.replicas.
bool StateMachinePartition::is_stalled() const {
  const storage::PartitionState& replicas = partition_->state();
  return is_active() && !partition_->is_stopped() && replicas.is_under_min_isr() &&
         replicas.high_watermark() < appended_end_;
}

// All records of former leaders count: they may have acknowledged more than the high watermark of this one shows.
Task<ErrorCode> StateMachinePartition::read_stalled(const Read& read) {
  const Offset end = std::max(partition_->state().high_watermark(), loaded_end_);
  if (end == appended_end_) {
    read(*machine_);
    co_return ErrorCode::NONE;
  }
  if (committed_ == nullptr || committed_end_ != end) {
    if (std::exchange(is_loading_committed_, true)) co_return ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    std::unique_ptr<StateMachine> machine = make_machine_();
    const auto replayed = co_await replay_log(*machine, end);
    is_loading_committed_ = false;
    if (!is_active()) co_return ErrorCode::NOT_COORDINATOR;
    if (!replayed) co_return ErrorCode::COORDINATOR_NOT_AVAILABLE;
    committed_ = std::move(machine);
    committed_end_ = end;
  }
  read(*committed_);
  co_return ErrorCode::NONE;
}

Task<ErrorCode> StateMachinePartition::end_transaction(TransactionMarker marker) {
  ++executing_;
  const ErrorCode appended = co_await mark_in_turn(marker);
  Effects none;
  const ErrorCode result = co_await settle(std::move(none), appended, std::string_view());
  end_execution();
  co_return result;
}

void StateMachinePartition::end_execution() {
  if (--executing_ == 0 && all_settled_ != nullptr) std::exchange(all_settled_, nullptr)->complete(true);
}

Task<ErrorCode> StateMachinePartition::mark_in_turn(TransactionMarker marker) {
  const SamePayer payer;
  const auto turn = co_await turns_.turn();
  payer.enter();
  if (const ErrorCode refused = refusal(); refused != ErrorCode::NONE) co_return refused;
  const auto appended = co_await append_marker(*partition_, marker, shard_.clock().wall_ms());
  if (appended.error) co_return coordinator_to_wire(appended.error);
  appended_end_ = appended.end_offset();
  replay_marker(*machine_, marker.producer.id, marker.is_commit);
  co_return ErrorCode::NONE;
}

Task<ErrorCode> StateMachinePartition::decide_in_turn(const Decide& decide, Effects& effects, InTransaction transaction,
                                                      std::string_view key) {
  const SamePayer payer;
  CoordinatorStopwatch stopwatch(metrics_);
  CoordinatorFlag queued(metrics_, CoordinatorLevel::queued_commands, true);
  const auto turn = co_await turns_.turn();
  queued.set(false);
  stopwatch.end_step(CoordinatorMeasure::queue);
  payer.enter();
  if (const ErrorCode refused = refusal(); refused != ErrorCode::NONE) co_return refused;
  if (ledger_) effects.has_room = [this, &key](std::size_t bytes) { return ledger_->has_room(key, bytes); };
  if (ledger_) effects.nearly_full_prefixes = [this] { return ledger_->nearly_full_prefixes(); };
  decide(now(), effects);
  effects.has_room = nullptr;
  effects.nearly_full_prefixes = nullptr;
  ErrorCode error = effects.is_over_limit ? ErrorCode::POLICY_VIOLATION : ErrorCode::NONE;
  if (ledger_ && error == ErrorCode::NONE) error = ledger_->admit(effects, transaction.producer.id, !key.empty());
  if (error == ErrorCode::NONE) {
    const auto appended = co_await append(effects, transaction);
    if (!appended) error = coordinator_to_wire(appended.error());
  }
  if (error != ErrorCode::NONE) tell_refusal(effects, error);
  for (const std::string& id : effects.imported_ids) {
    machine_->imported(id, now());
    if (ledger_) ledger_->imported(id);
  }
  if (ledger_) ledger_->measure(key.empty() ? std::string_view(effects.expired_group) : key);
  rearm();
  if (metrics_ != nullptr && error == ErrorCode::NONE) metrics_->events[effects.event] += effects.event_count;
  stopwatch.end_step(CoordinatorMeasure::processing);
  co_return error;
}

// The machine takes back what it has changed in memory, before another command can see it.
void StateMachinePartition::tell_refusal(Effects& effects, ErrorCode refusal) {
  while (const auto stored = std::exchange(effects.stored, nullptr)) {
    effects.records.clear();
    stored(refusal, now(), effects);
  }
}

// Records below the high watermark were committed by enough replicas, however few are in sync now.
Task<ErrorCode> StateMachinePartition::await_commit() {
  const Instant deadline = shard_.clock().now() + writes_.commit_timeout;
  const auto committed = co_await partition_->appender().await_committed(appended_end_, leader_epoch_, deadline);
  if (!committed && committed.error() != ReplicaErrc::not_enough_replicas_after_append)
    co_return coordinator_to_wire(committed.error());
  if (!is_stalled()) committed_.reset();
  co_return ErrorCode::NONE;
}

// A successor comes from the ISR, and no longer fetches from this broker.  Few commands wait here, so they poll.
Task<ErrorCode> StateMachinePartition::confirm_leadership(std::chrono::milliseconds age_max, MetadataLease* lease) {
  constexpr std::chrono::milliseconds kFollowersOnlyTime{50};  // A renewal of the lease costs a metadata record.
  const Instant began = shard_.clock().now(), since = began - age_max;
  // After a pause of this process, the first fetch of a follower may have waited in the socket.  The second one counts.
  bool is_in_doubt = lease != nullptr && confirmed_at_ < since;
  Instant fetched_since = is_in_doubt ? began : since;
  const auto is_confirmed = [&] {
    if (lease != nullptr && lease->covers(since)) return true;
    const storage::PartitionState& state = partition_->state();
    if (is_in_doubt && state.has_isr_fetched_since(fetched_since)) {
      is_in_doubt = false;
      fetched_since = shard_.clock().now() + Instant::duration{1};
      partition_->wake_idle_readers();
    }
    if (!state.has_isr_fetched_since(fetched_since)) return false;
    if (lease != nullptr) confirmed_at_ = std::max(confirmed_at_, began);
    return true;
  };
  if (!is_confirmed()) partition_->wake_idle_readers();
  while (is_active() && partition_->state().is_leader()) {
    if (is_confirmed()) co_return ErrorCode::NONE;
    const Instant now = shard_.clock().now();
    if (now - began >= writes_.commit_timeout) co_return ErrorCode::COORDINATOR_NOT_AVAILABLE;
    if (lease != nullptr && now - began >= kFollowersOnlyTime) {
      co_await lease->confirm(since, now + kConfirmationInterval);
    } else {
      co_await sleep_until(now + kConfirmationInterval);
    }
  }
  co_return ErrorCode::NOT_COORDINATOR;
}

// Calls the replies, waits for the commit, and continues with the effects that the machine then requests.
Task<ErrorCode> StateMachinePartition::settle(Effects effects, ErrorCode failure, std::string_view key) {
  ErrorCode result = failure;
  for (bool is_first = true;; is_first = false) {
    for (auto& reply : effects.answers) reply();
    if (failure == ErrorCode::NONE) {
      CoordinatorStopwatch stopwatch(effects.records.empty() ? nullptr : metrics_);
      failure = co_await await_commit();
      stopwatch.end_step(CoordinatorMeasure::commit);
    }
    if (failure == ErrorCode::NONE && effects.needs_confirmed_leader) failure = co_await confirm_leadership();
    if (is_first) result = failure;
    if (!effects.stored) co_return result;
    const auto stored = std::exchange(effects.stored, nullptr);
    const std::optional<ErrorCode> told = failure == ErrorCode::NONE ? std::nullopt : std::optional(failure);
    Effects then;
    const Decide tell = [&stored, told](Moment at, Effects& wanted) { stored(told, at, wanted); };
    failure = co_await decide_in_turn(tell, then, InTransaction{}, key);
    effects = std::move(then);
  }
}

Task<Result<void>> StateMachinePartition::append(Effects& effects, const InTransaction& transaction) {
  const std::span<const CoordinatorRecord> records = effects.records;
  if (records.empty()) {
    effects.accept();
    co_return ok();
  }
  if (effects.is_atomic) co_return co_await append_batch(records, effects, transaction);
  for (auto rest = records; !rest.empty();) {
    const std::size_t count =
        records_in_next_batch(rest, static_cast<std::size_t>(partition_->log().config().max_message_bytes));
    const auto appended = co_await append_batch(rest.first(count), effects, transaction);
    if (!appended) co_return appended.error();
    rest = rest.subspan(count);
  }
  co_return ok();
}

Task<Result<void>> StateMachinePartition::append_batch(std::span<const CoordinatorRecord> records, Effects& effects,
                                                       const InTransaction& transaction) {
  wire::BatchOptions options;
  options.compression = writes_.compression;
  if (transaction.producer.id > kNoProducerId) {
    options.producer_id = transaction.producer.id;
    options.producer_epoch = transaction.producer.epoch;
    options.base_sequence = 0;
    options.is_transactional = true;
  }
  wire::BatchBuilder builder(options);
  const std::int64_t timestamp = shard_.clock().wall_ms();
  TurnBudget budget;
  for (const CoordinatorRecord& record : records) {
    if (budget.is_spent(1)) co_await budget.next();
    wire::NewRecord added{.timestamp = timestamp, .key = ByteView(record.key), .value = {}, .headers = {}};
    if (record.value) added.value = ByteView(*record.value);
    const auto fits = builder.append(added);
    if (!fits) co_return fits.error();
  }
  auto batch = builder.build();
  if (!batch) co_return batch.error();
  if (!is_active()) co_return ReplicaErrc::not_leader_or_follower;  // A successor may have read the log.
  CoordinatorStopwatch stopwatch(metrics_);
  const auto appended =
      co_await partition_->appender().append(*batch, true, storage::AppendOrigin::coordinator, transaction.checks);
  if (appended.error) co_return appended.error;
  stopwatch.end_step(CoordinatorMeasure::append);
  appended_end_ = appended.end_offset();
  effects.accept();
  Offset offset = appended.info.first_offset;
  for (const CoordinatorRecord& record : records) {
    if (budget.is_spent(1)) co_await budget.next();
    ReplayedRecord replayed{offset, options.producer_id, record.key, std::nullopt};
    if (record.value) replayed.value = ByteView(*record.value);
    const bool is_own = effects.imported_ids.empty();
    const bool is_read = replay_record(*machine_, replayed, is_own);
    CHECK(is_read || !is_own);
    ++offset;
  }
  co_return ok();
}

// --- time

void StateMachinePartition::rearm() {
  if (!is_active()) return;
  if (const auto deadline = machine_->next_deadline()) {
    shard_.timers().arm(*this, *deadline);
  } else {
    cancel();
  }
}

void StateMachinePartition::fired() {
  if (!has_failed()) return timers_running_.spawn("coordinator timers", run_timers());
  state_ = State::loading;
  timers_running_.spawn("load a coordinator", load());
}

Task<void> StateMachinePartition::run_timers() {
  while (state_ == State::active) {
    const auto deadline = machine_->next_deadline();
    if (!deadline || *deadline > shard_.clock().now()) break;
    bool has_records = false;
    const Decide tick = [this, &has_records](Moment at, Effects& effects) {
      machine_->tick(at, effects);
      has_records = !effects.records.empty();
    };
    const ErrorCode failure = co_await execute(tick);
    thread_local LogRateLimiter limiter;  // Each member that has expired repeats its attempt.
    if (has_records && failure != ErrorCode::NONE && limiter.admits(shard_.clock().now())) {
      log_warn("Failed to write records of a coordinator timer", field("partition", partition_->id().to_string()),
               field("error", name(failure)), field("not_logged_before", limiter.left_out()));
    }
  }
}

Task<void> StateMachinePartition::unload() {
  if (state_ == State::unloaded) co_return;
  troubles().clear(Job::coordinator, partition_->id().to_string());
  state_ = State::unloaded;
  cancel();
  committed_.reset();
  if (ledger_) ledger_->close();
  {
    const auto turn = co_await turns_.turn();
    Effects effects;
    machine_->unloaded(effects);
    for (auto& reply : effects.answers) reply();
  }
  co_await timers_running_.close();
  if (executing_ > 0) {
    Completion<bool> settled;
    all_settled_ = &settled;
    co_await settled;
  }
}

}  // namespace muir::server
