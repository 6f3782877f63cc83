#include "server/broker/share/share_partition.h"

#include <algorithm>
#include <utility>

#include "server/errors/to_wire.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kStateRetryPause{200};
constexpr std::int64_t kDeadLettersPerWriteMax = 1000;

Instant now() { return Shard::current()->clock().now(); }

// Returns the error that a member gets for an error of the share coordinator.
ErrorCode for_member(ErrorCode error) {
  switch (error) {
    case ErrorCode::NONE:
    case ErrorCode::GROUP_ID_NOT_FOUND:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
      return error;
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::COORDINATOR_NOT_AVAILABLE:
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode::NETWORK_EXCEPTION:
    case ErrorCode::REQUEST_TIMED_OUT:
      return ErrorCode::COORDINATOR_NOT_AVAILABLE;
    case ErrorCode::FENCED_LEADER_EPOCH:
    case ErrorCode::FENCED_STATE_EPOCH:
      return ErrorCode::NOT_LEADER_OR_FOLLOWER;
    default:
      return ErrorCode::UNKNOWN_SERVER_ERROR;
  }
}

void log_failure(LogEvent event, const SharePartitionKey& key, const ShareStateResult& result) {
  static thread_local LogRateLimiter limiter;
  if (!limiter.admits(now())) return;
  log_warn(event, field("key", key.coordinator_key()), field("error", name(result.error)), field("why", result.message),
           field("not_logged_before", limiter.left_out()));
}

// Applies share.auto.offset.reset.  If no record is recent enough, the group begins at the end of the log.
Task<Result<Offset>> find_start(Partition& partition, std::int64_t timestamp) {
  const auto found =
      co_await partition.reader().offset_for(timestamp, FetchIsolation::high_watermark, std::nullopt, true);
  if (!found) co_return found.error();
  co_return *found ? (*found)->offset : partition.state().high_watermark();
}

bool is_out_of_room(const Tenant* tenant) {
  return tenant != nullptr &&
         !has_room_for_state(*tenant->usage(), state_bytes_here(tenant->settings().limits), 0, StateUse::growth);
}

void complete_all(const std::vector<Completion<AcknowledgeResult>*>& waiting, const AcknowledgeResult& result) {
  for (Completion<AcknowledgeResult>* const one : waiting) one->complete(result);
}

void count_acknowledged(const Uuid& topic_id, std::span<const Acknowledgement> acknowledgements, ErrorCode error) {
  if (shard_metrics() == nullptr) return;
  count_event(topic_id, TopicEvent::acknowledgements);
  if (error != ErrorCode::NONE) return count_event(topic_id, TopicEvent::failed_acknowledgements);
  for (const Acknowledgement& range : acknowledgements) {
    const auto records =
        range.types.size() == 1 ? static_cast<std::uint64_t>(range.last_offset - range.first_offset) + 1 : 1;
    for (const std::int8_t code : range.types) {
      const auto type = static_cast<AcknowledgeType>(code);
      if (type == AcknowledgeType::accept) count_event(Event::records_accepted, records);
      if (type == AcknowledgeType::release) count_event(Event::records_released, records);
      if (type == AcknowledgeType::reject) count_event(Event::records_rejected, records);
      if (type == AcknowledgeType::renew) count_event(Event::records_renewed, records);
    }
  }
}

}  // namespace

SharePartition::SharePartition(std::string group_id, const std::shared_ptr<Partition>& partition,
                               SharePartitionHost& host, Owner& owner)
    : key_{std::move(group_id), partition->id().key.topic_id, partition->id().key.partition.value},
      partition_(partition),
      leader_epoch_(partition->state().leader_epoch()),
      host_(host),
      owner_(owner) {
  partition->watch(*this);
}

void SharePartition::start(const ShareFetchRound& first_round) {
  waiting_.add(first_round.shard, first_round.wait);
  owner_.tasks().spawn("load a share partition", load(shared_from_this(), partition_.lock()));
}

Task<void> SharePartition::load([[maybe_unused]] std::shared_ptr<SharePartition> self,
                                std::shared_ptr<Partition> partition) {
  const Instant began = Shard::current()->clock().now();
  load_error_ = co_await restore(*partition);
  record(Measure::share_partition_load, Shard::current()->clock().now() - began);
  if (is_closed_) co_return;
  if (load_error_ != ErrorCode::NONE && waiting_.empty()) co_return close();
  waiting_.wake_all(owner_.tasks());
  if (records_) changed();
}

Task<ErrorCode> SharePartition::restore(Partition& partition) {
  ShareStateResult stored = co_await host_.read_state(key_, leader_epoch_.value);
  if (stored.error != ErrorCode::NONE) {
    log_failure("Failed to read the state of a share partition", key_, stored);
    co_return for_member(stored.error);
  }
  const ShareGroupSettings settings = host_.settings_of(key_.group_id);
  rules_ = settings.rules;
  state_epoch_ = stored.state.state_epoch;
  if (stored.state.start_offset == kNoOffset.value) {
    const auto start = co_await find_start(partition, settings.start_timestamp(Shard::current()->clock().wall_ms()));
    if (!start) co_return to_wire(start.error());
    const ErrorCode error = co_await store_start(*start);
    if (error != ErrorCode::NONE) co_return error;
    stored.state.start_offset = start->value;
  }
  records_ = InFlightRecords::restore(stored.state, rules_);
  if (records_) co_return ErrorCode::NONE;
  log_failure("The stored state of a share partition is invalid", key_, stored);
  co_return ErrorCode::UNKNOWN_SERVER_ERROR;
}

// Without this, the next leader would choose a later start, and skip the records that were delivered but not finished.
Task<ErrorCode> SharePartition::store_start(Offset start) {
  if (is_closed_) co_return ErrorCode::NOT_LEADER_OR_FOLLOWER;  // A successor may have chosen an earlier one.
  ShareState update;
  update.state_epoch = state_epoch_;
  update.leader_epoch = leader_epoch_.value;
  update.start_offset = start.value;
  update.delivery_complete_count = 0;
  const ShareStateResult result = co_await host_.write_state(key_, std::move(update));
  if (result.error != ErrorCode::NONE) log_failure("Failed to write the start of a share partition", key_, result);
  co_return for_member(result.error);
}

Task<void> SharePartition::fetch(Partition& partition, ShareFetchRound& round, ShareFetchItem& item) {
  const ShareFetchQuery& query = round.query;
  item.next_offset = kNoOffset;
  if (load_error_ != ErrorCode::NONE) {
    item.error = load_error_;
    item.has_failed_to_load = true;
    co_return close();
  }
  rules_ = query.settings.rules;
  if (is_out_of_room(query.payer)) rules_.record_locks_max = 1;  // Records in flight are state too.
  if (!try_set_idle(partition, round)) waiting_.add(round.shard, round.wait);
  if (!records_) co_return;
  auto wanted = records_->next_read(round.records_left, rules_);
  if (const Offset log_start = partition.log().log_start_offset(); wanted && wanted->first < log_start) {
    if (!records_->skip_to(log_start)) co_return;
    wanted = records_->next_read(round.records_left, rules_);
  }
  if (!wanted) co_return;
  item.next_offset = wanted->first;
  if (round.only_locates || round.records_left <= 0 || round.bytes_left <= 0) co_return;
  if (wanted->first >= partition.state().high_watermark()) co_return;
  const RemoteWait remote_wait = round.is_store_slow ? RemoteWait::never : RemoteWait::once;
  const BatchesWanted batches{*wanted, static_cast<std::uint64_t>(round.bytes_left), !round.has_records,
                              query.settings.reads_committed, remote_wait};
  const auto read = co_await reader_.read(partition, batches);
  if (is_closed_ || read.error() == ReplicaErrc::offset_out_of_range) {
    round.should_repeat = true;
  } else if (!read) {
    item.error = to_wire(read.error());
  } else if (!read->batches.empty()) {
    take(*read, round, item);
    try_set_idle(partition, round);
  } else if (read->is_remote) {
    round.is_store_slow = true;
  }
}

// A partition whose locks are all taken is not idle: another limit may free some without a change of its records.
bool SharePartition::is_idle(const Partition& partition) const {
  const auto next = records_ ? records_->next_read(1, rules_) : std::nullopt;
  return next && next->first >= partition.state().high_watermark();
}

bool SharePartition::try_set_idle(Partition& partition, const ShareFetchRound& round) {
  if (is_closed_ || !is_idle(partition) || !round.session->set_idle(partition_key(), round.turn)) return false;
  if (std::ranges::find(idle_in_, round.session) == idle_in_.end()) idle_in_.push_back(round.session);
  kept_partition_ = partition.shared_from_this();
  return true;
}

void SharePartition::wake_idle_sessions() {
  for (const auto& session : std::exchange(idle_in_, {})) session->wake(partition_key(), owner_.tasks());
  kept_partition_ = nullptr;
}

void SharePartition::forget(const std::shared_ptr<SessionPartitions>& session) {
  if (std::erase(idle_in_, session) == 0) return;
  if (idle_in_.size() < idle_in_.capacity() / 2) idle_in_.shrink_to_fit();
  session->wake(partition_key(), owner_.tasks());  // A request on another connection may have added it again.
}

void SharePartition::take(const BatchesRead& read, ShareFetchRound& round, ShareFetchItem& item) {
  AcquireRequest request = round.query.acquire;
  request.records_max = round.records_left;
  item.acquired = records_->acquire(request, item.next_offset, read.batches, rules_, now());
  if (item.acquired.empty()) {
    round.should_repeat = true;
  } else {
    item.records = read.slice_of({item.acquired.front().offsets.first, item.acquired.back().offsets.end});
    for (const AcquiredRange& range : item.acquired) round.records_left -= range.offsets.size();
    round.bytes_left -= static_cast<std::int64_t>(item.records.size_bytes);
    round.has_records = true;
  }
  changed();
}

Task<AcknowledgeResult> SharePartition::acknowledge(std::string_view member_id,
                                                    std::span<const Acknowledgement> acknowledgements,
                                                    DeliveryRules rules) {
  if (!records_) co_return AcknowledgeResult{ErrorCode::INVALID_RECORD_STATE, "The share partition is not loaded."};
  rules_ = rules;
  AcknowledgeResult result = records_->acknowledge(member_id, acknowledgements, rules_, now());
  count_acknowledged(key_.topic_id, acknowledgements, result.error);
  if (result.error != ErrorCode::NONE) co_return result;
  Completion<AcknowledgeResult> written;
  if (records_->has_changes()) {
    awaiting_write_.push_back(&written);
  } else {
    written.complete(std::move(result));
  }
  changed();
  co_return co_await written;
}

void SharePartition::release(std::string_view member_id) {
  if (!records_) return;
  rules_ = host_.settings_of(key_.group_id).rules;
  records_->release(member_id, rules_);
  changed();
}

void SharePartition::fired() {
  const auto self = shared_from_this();
  rules_ = host_.settings_of(key_.group_id).rules;
  records_->expire_locks(rules_, now());
  changed();
}

void SharePartition::partition_moved() {
  const auto self = shared_from_this();
  const auto partition = partition_.lock();
  if (partition == nullptr || partition->is_stopped() || !partition->state().is_leader()) return close();
  wake_if_readable();
}

std::size_t SharePartition::memory_bytes() const {
  const std::size_t runs = records_ ? records_->runs().size() : 0;
  return 2 * (sizeof(SharePartition) + key_.group_id.size() + runs * sizeof(RecordRun));
}

// Starts everything that a change of the records may require.
void SharePartition::changed() {
  if (is_closed_) return;
  charge_.set(memory_bytes());
  if (const auto deadline = records_->next_lock_deadline()) {
    Shard::current()->timers().arm(*this, *deadline);
  } else {
    cancel();
  }
  wake_if_readable();
  if (!is_writing_ && records_->has_changes())
    owner_.tasks().spawn("write the state of a share partition", write_changes(shared_from_this()));
  if (!is_writing_dead_letters_ && !records_->dead_letters(1).empty())
    owner_.tasks().spawn("write dead letters", write_dead_letters(shared_from_this()));
}

void SharePartition::wake_if_readable() {
  if (kept_partition_ != nullptr && !is_idle(*kept_partition_)) wake_idle_sessions();
  if (!records_ || waiting_.empty()) return;
  const auto partition = partition_.lock();
  const auto next = records_->next_read(1, rules_);
  if (partition == nullptr || (next && next->first < partition->state().high_watermark()))
    waiting_.wake_all(owner_.tasks());
}

// The changes that are made during one write go into the next one together.
Task<void> SharePartition::write_changes([[maybe_unused]] std::shared_ptr<SharePartition> self) {
  is_writing_ = true;
  while (!is_closed_ && (records_->has_changes() || !awaiting_write_.empty())) {
    const auto waiting = std::exchange(awaiting_write_, {});
    ShareState update = records_->begin_write();
    update.state_epoch = state_epoch_;
    update.leader_epoch = leader_epoch_.value;
    const ShareStateResult result = co_await host_.write_state(key_, std::move(update));
    const ErrorCode error = for_member(result.error);
    records_->end_write(error == ErrorCode::NONE);
    if (error != ErrorCode::NONE) log_failure("Failed to write the state of a share partition", key_, result);
    if (error != ErrorCode::NONE && error != ErrorCode::COORDINATOR_NOT_AVAILABLE) close();
    changed();
    complete_all(waiting, {error, result.message});
    if (error != ErrorCode::NONE && !is_closed_) co_await sleep_until(now() + kStateRetryPause);
  }
  is_writing_ = false;
  complete_all(std::exchange(awaiting_write_, {}), {ErrorCode::NOT_LEADER_OR_FOLLOWER, {}});
  close_if_retired();
}

Task<void> SharePartition::write_dead_letters([[maybe_unused]] std::shared_ptr<SharePartition> self) {
  is_writing_dead_letters_ = true;
  while (!is_closed_) {
    const std::vector<DeadLetters> letters = records_->dead_letters(kDeadLettersPerWriteMax);
    if (letters.empty()) break;
    std::optional<Offset> end;
    const auto partition = partition_.lock();
    if (partition != nullptr) end = co_await host_.write_dead_letters(key_.group_id, partition, letters);
    if (!end) {
      close();  // The next leader writes them.
      break;
    }
    for (const DeadLetters& letter : letters)
      records_->archive({letter.offsets.first, std::min(letter.offsets.end, *end)});
    changed();
    co_await YieldToLoop();
  }
  is_writing_dead_letters_ = false;
  close_if_retired();
}

void SharePartition::retire() {
  is_retired_ = true;
  close_if_retired();
}

void SharePartition::close_if_retired() {
  if (is_writing_ || is_writing_dead_letters_ || !std::exchange(is_retired_, false)) return;
  if (!owner_.is_group_used(key_.group_id)) close();
}

void SharePartition::close() {
  if (std::exchange(is_closed_, true)) return;
  const auto self = shared_from_this();
  cancel();
  unlink();
  wake_idle_sessions();
  waiting_.wake_all(owner_.tasks());
  owner_.remove(key_);
}

}  // namespace muir::server
