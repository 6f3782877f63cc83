#include "server/broker/links/copying/copied_partition.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/metadata/links/link_change.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/partitions/stored_batch.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

constexpr std::int32_t kCopyEpochSlack = 1'000;
constexpr Epoch kSourceEpochMax{LinkChange::kEpochMax - kCopyEpochSlack};

// A follower stays in the ISR only if it reaches the end now and then.
constexpr std::size_t kUnreplicatedBytesMax = 64 << 20;
constexpr std::chrono::seconds kUnreplicatedTimeMax{2};

LinkError not_written(const Error& error, Offset offset) {
  if (error == storage::Errc::unsupported_message_format)
    return {fmt::format("Offset {} has message format 0 or 1, which cannot be encrypted.", offset.value), true};
  return {fmt::format("Failed to write the copy at offset {}: {}.", offset.value, error.message()),
          error != ReplicaErrc::not_leader_or_follower};
}

std::chrono::milliseconds time_since_last_write(const storage::Log& log, std::int64_t now_ms) {
  std::int64_t written_ms = now_ms;
  const storage::CleanableLog files = log.compactor().cleanable();
  for (const storage::CleanableSegment& segment : files.segments)
    if (segment.size_bytes > 0) written_ms = segment.modified_ms;
  return std::chrono::milliseconds{now_ms - written_ms};
}

// The next measurement of the logs corrects these counts.
void count_copied(TenantUsage& usage, std::int64_t bytes, std::int64_t new_producers) {
  usage.log_bytes += bytes;
  usage.producer_bytes += new_producers * TenantUsage::kProducerBytes;
  usage.state_bytes += new_producers * TenantUsage::kProducerBytes;
  usage.note_change();
}

}  // namespace

LinkError rejected_by_source(wire::ErrorCode code) {
  if (code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED)
    return {"The source denies the topic. The link's user needs READ on it.", true};
  if (code == wire::ErrorCode::OFFSET_OUT_OF_RANGE)
    return {"The source does not have the offset at which the copy ends."};
  return {fmt::format("The source responds with {}.", wire::name(code))};
}

CopiedPartition::CopiedPartition(CopyHost& host, TopicCopy mark, PartitionId index, Epoch leader_epoch,
                                 const CopiedPartition* former)
    : host_(host), mark_(std::move(mark)), index_(index), leader_epoch_(leader_epoch), progress_(host.now()) {
  if (former == nullptr) return;
  progress_ = former->progress_;
  progress_.left_session();
  if (!former->missed_) same_keys_at_ = former->same_keys_at_;
  keys_problem_ = former->keys_problem_;
  was_truncated_ = former->was_truncated_;
}

void CopiedPartition::describe(SurveyedPartition& surveyed, const storage::Log& stored) const {
  progress_.describe(surveyed, stored.size_bytes(), host_.now());
  surveyed.source_epoch = matched_epoch_.value;
  surveyed.is_lost_at_source = is_lost_at_source_;
  if (surveyed.problem.empty()) surveyed.problem = keys_problem_;
  if (host_.link.phase != LinkPhase::holding) surveyed.data.clear();
  // A new leader that does not reach the source knows the age of its copy only from the files.
  if (surveyed.source_end < 0 && (!surveyed.problem.empty() || !host_.may_change_logs))
    surveyed.lag.ms = std::max(surveyed.lag.ms, time_since_last_write(stored, host_.shard.clock().wall_ms()).count());
}

LinkError CopiedPartition::lost_at_source(std::string_view sign) {
  is_lost_at_source_ = true;
  return {fmt::format("The source has lost or replaced this partition: {}. The copy is kept. {}", sign, kLossRemedy),
          true};
}

Task<bool> CopiedPartition::return_to(CopyEnd sealed, std::int64_t phase_version) {
  const auto hosted = host_.replicas.get(key());
  if (!hosted || is_retired_ || host_.link.phase_version != phase_version) co_return false;
  partition_ = *hosted;
  const Epoch latest = log().leader_epochs().latest_epoch().value_or(kNoEpoch);
  if (log().log_end_offset().value <= sealed.end && latest.value <= sealed.leader_epoch) co_return true;
  [[maybe_unused]] const auto truncated = co_await partition_->copier().truncate_to(Offset{sealed.end}, leader_epoch_);
  if (partition_->copier().awaits_epoch()) request_epoch(Epoch{leader_epoch_.value + 1});
  co_return false;
}

LinkResult<> CopiedPartition::check_role() const {
  if (!host_.may_change_logs || is_retired_) return LinkError{"Copying has stopped."};
  if (!partition_->copier().leads_in(leader_epoch_)) return LinkError{"The copy waits for a new leader epoch."};
  return {};
}

void CopiedPartition::request_epoch(Epoch epoch) {
  if (is_retired_) return;
  host_.wanted_epochs[key()] = epoch;
  host_.wakeups.notify();
}

LinkResult<> CopiedPartition::require_epoch_above(Epoch epoch) {
  if (epoch < leader_epoch_) return {};
  if (epoch > kSourceEpochMax)
    return LinkError{fmt::format("The source's leader epoch {} is too high.", epoch.value), true};
  request_epoch(Epoch{epoch.value + kCopyEpochSlack});
  return LinkError{"The copy waits for a leader epoch above that of the source."};
}

LinkResult<> CopiedPartition::bind(Epoch source_epoch) {
  const auto hosted = host_.replicas.get(key());
  if (!hosted) return LinkError{fmt::format("The copy is not available: {}.", hosted.error().message())};
  partition_ = *hosted;
  source_epoch_ = std::max(source_epoch, kNoEpoch);
  matched_epoch_ = kNoEpoch;
  last_batch_.clear();
  if (auto role = check_role(); !role) return role;
  return require_epoch_above(source_epoch_);
}

Task<LinkResult<>> CopiedPartition::reconcile(Offset source_start, std::optional<Offset> common_end) {
  const Offset start = log().log_start_offset(), end = log().log_end_offset();
  const Epoch latest = log().leader_epochs().latest_epoch().value_or(kNoEpoch);
  source_start_ = source_start;
  if (is_empty()) {
    if (source_start < start) co_return co_await truncate(source_start, "the source begins earlier");
    co_return LinkResult<>();
  }
  // A copy that was an ordinary topic for a while has begun an epoch of its own, also without a record.
  if (kNoEpoch < source_epoch_ && source_epoch_ < latest && log().leader_epochs().entries().back().start_offset == end)
    co_return co_await truncate(end, "it has an epoch without records");
  if (kNoEpoch < source_epoch_ && source_epoch_ < latest)
    co_return co_await stop_or_begin_again("its leader epoch has gone back");
  if (end <= source_start) co_return LinkResult<>();
  if (common_end && *common_end < end) {
    if (latest == source_epoch_)
      co_return co_await stop_or_begin_again("it has fewer records in the same leader epoch");
    if (*common_end <= std::max(start, source_start) && !host_.is_adopting())
      co_return lost_at_source("it has none of the copied records");
    if (is_standby(host_.link) && !host_.is_adopting())
      co_return lost_at_source(fmt::format("it lacks the offsets from {} up to {}", common_end->value, end.value));
    // The cleaner may have removed values in favour of the records that go now.
    const bool may_be_cleaned =
        log().config().cleanup_compact && *common_end < log().compactor().cleanable().active_base_offset();
    const Offset target = may_be_cleaned ? std::min(start, *common_end) : *common_end;
    co_return co_await truncate(target, "the source has other records");
  }
  // Without ids or epochs, only the records show that this is still the same log.  A source that returns from a backup
  // uses its epochs a second time.
  const bool is_same_log = common_end && !mark_.source_id.is_zero() && !is_standby(host_.link);
  if (is_same_log || log().config().cleanup_compact) co_return LinkResult<>();
  auto last = co_await read_stored_batch(partition_->shared_log(), end + -1);
  if (last && last->size() != wire::kBatchHeaderBytes) last_batch_ = std::move(*last);
  co_return LinkResult<>();
}

// It is unknown up to where both logs agree.
Task<LinkResult<>> CopiedPartition::stop_or_begin_again(const char* sign) {
  if (!host_.is_adopting() || !host_.link.notes.contains(kAcceptedLossNote)) co_return lost_at_source(sign);
  co_return co_await truncate(std::min(source_start_, log().log_start_offset()), sign);
}

// It always fails, because copying continues only in the next epoch.
Task<LinkResult<>> CopiedPartition::truncate(Offset offset, std::string reason) {
  if (auto role = check_role(); !role) co_return role;
  if (offset < log().log_end_offset())
    log_warn("Truncating a copy", field("link", mark_.link), field("partition", partition_->id().to_string()),
             field("from", log().log_end_offset().value), field("to", offset.value), field("reason", reason));
  was_truncated_ = true;
  matched_epoch_ = kNoEpoch;
  const auto truncated = co_await partition_->copier().truncate_to(offset, leader_epoch_);
  if (partition_->copier().awaits_epoch()) request_epoch(Epoch{leader_epoch_.value + 1});
  if (!truncated) co_return not_written(truncated.error(), offset);
  co_return LinkError{"The copy was truncated, and waits for a new leader epoch."};
}

Offset CopiedPartition::fetch_offset() const {
  return std::max(source_start_, log().log_end_offset() + (last_batch_.empty() ? 0 : -1));
}

bool CopiedPartition::awaits_followers() {
  was_truncated_ = was_truncated_ && !partition_->copier().is_settled();
  if (log().high_watermark() == log().log_end_offset()) {
    unreplicated_bytes_ = 0;
    last_replicated_ = host_.now();
    return was_truncated_;
  }
  return was_truncated_ || unreplicated_bytes_ >= kUnreplicatedBytesMax ||
         (is_behind() && host_.now() - last_replicated_ >= kUnreplicatedTimeMax);
}

Task<LinkResult<>> CopiedPartition::apply(const wire::FetchResponse::PartitionData& data,
                                          std::shared_ptr<const Instant> confirmed) {
  if (data.error_code != wire::ErrorCode::NONE) co_return rejected_by_source(data.error_code);
  const Offset source_end{data.high_watermark}, source_start{data.log_start_offset};
  if (source_end < Offset{0} || source_end > kSourceOffsetMax || source_start > source_end)
    co_return LinkError{"The source has sent impossible offsets."};
  const ByteView records = data.records.bytes;
  if (!last_batch_.empty()) {
    const auto first = wire::BatchWalker(records).next();
    if (first && !*first) co_return LinkResult<>();
    if (contradicts(records, last_batch_))
      co_return co_await stop_or_begin_again("it has other records at the same offsets");
    last_batch_ = OwnedBytes();
  }
  awaits_followers();  // They may have caught up during the fetch.
  source_start_ = std::max(source_start_, source_start);
  auto done = co_await follow_log_start();  // This makes room for a tenant at its limit.
  if (done && source_start_ == source_end && log().log_end_offset() < source_end)
    done = co_await continue_at(source_end);
  if (done) done = co_await append(records);
  if (!done && !wishes_for_keys_) co_return done;
  matched_epoch_ = source_epoch_;
  is_lost_at_source_ = false;
  progress_.fetched(source_end, log().log_end_offset(), std::move(confirmed));
  co_return done;
}

Task<LinkResult<>> CopiedPartition::append(ByteView records) {
  while (!records.empty()) {
    co_await YieldToLoop();
    const auto piece = take_piece(records, fetch_offset());
    if (!piece) co_return piece.error();
    if (piece->bytes.empty()) break;
    wishes_for_keys_ = piece->has_gaps && may_miss_tombstones();
    if (wishes_for_keys_) co_return LinkError{"The keys of the copy have to be compared with those of the source."};
    auto done = require_epoch_above(piece->highest_epoch);
    if (done) done = co_await continue_at(std::min(piece->begin, fetch_offset()));
    if (!done) co_return done;
    auto appending = missed_ ? append_with_missed(*piece) : append_piece(*piece);
    done = co_await std::move(appending);
    if (!done) co_return done;
    if (piece->end >= compared_end_) missed_.reset();
  }
  co_return LinkResult<>();
}

// A new leader does not know for how long the copy has been behind.
bool CopiedPartition::may_miss_tombstones() const {
  const storage::LogConfig& config = log().config();
  if (!config.cleanup_compact || is_empty() || log().log_end_offset() < compared_end_ || !keys_problem_.empty())
    return false;
  const std::optional<Instant> since = std::max(progress_.last_complete(), same_keys_at_);
  return !since || (host_.now() - *since) / std::chrono::milliseconds{1} >= config.delete_retention_ms;
}

wire::FetchRequest CopiedPartition::single_fetch(Offset from, std::int32_t bytes_max) const {
  wire::FetchRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic = mark_.source_topic;
  topic.topic_id = mark_.source_id;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = index_.value;
  wanted.current_leader_epoch = source_epoch_.value;
  wanted.fetch_offset = from.value;
  wanted.partition_max_bytes = bytes_max;
  return request;
}

void CopiedPartition::set_missed(std::unique_ptr<MissedDeletions> missed, Offset end, Instant began) {
  missed_ = missed->count() > 0 ? std::move(missed) : nullptr;
  compared_end_ = end;
  same_keys_at_ = began;
}

void CopiedPartition::give_up_keys(const std::string& why) {
  keys_problem_ = "The copy may have keys that the source has deleted. " + why +
                  " Raise delete.retention.ms there, and delete the topic here while the link is paused.";
}

// After a failure the keys are compared again.
Task<LinkResult<>> CopiedPartition::append_with_missed(const CopyPiece& piece) {
  const auto work = [this, &piece, from = log().log_end_offset()] {
    return missed_->fill(piece.bytes, from, compared_end_);
  };
  const LinkResult<OwnedBytes> filled = co_await host_.pool.run(work);
  LinkResult<> done;
  if (!filled) done = filled.error();
  for (ByteView rest = filled ? ByteView(*filled) : ByteView(); done && !rest.empty();) {
    const auto next = take_piece(rest, log().log_end_offset());
    if (!next) done = next.error();
    if (next && !next->bytes.empty()) done = co_await append_piece(*next);
  }
  if (!done || missed_->count() == 0) missed_.reset();
  if (done) co_return done;
  same_keys_at_.reset();
  compared_end_ = Offset{0};
  co_return done;
}

// The log start of the source may lie beyond the copy, or inside a batch.
Task<LinkResult<>> CopiedPartition::continue_at(Offset offset) {
  const Offset end = log().log_end_offset();
  if (offset == end) co_return LinkResult<>();
  if (offset < end) {
    if (!is_empty()) co_return co_await stop_or_begin_again("one of its batches overlaps the copy");
    co_return co_await truncate(offset, "the first batch of the source begins earlier");
  }
  if (auto role = check_role(); !role) co_return role;
  if (end > Offset{0}) {
    log_warn("The source has deleted records before they were copied", field("link", mark_.link),
             field("partition", partition_->id().to_string()), field("from", end.value), field("to", offset.value));
  }
  const auto restarted = co_await partition_->copier().restart_at(offset, leader_epoch_);
  if (!restarted) co_return not_written(restarted.error(), offset);
  co_return LinkResult<>();
}

// Returns null for a link without a tenant.
LinkResult<std::shared_ptr<const Tenant>> CopiedPartition::admit_for_tenant(const CopyPiece& piece) {
  if (host_.link.prefix.empty() || host_.tenants == nullptr) return std::shared_ptr<const Tenant>();
  const TenantSet* const tenants = host_.tenants->current();
  auto tenant = tenants == nullptr ? nullptr : tenants->owner_of(partition_->id().topic.name);
  if (!tenant) return LinkError{"The tenant is not known on this broker."};
  if (!tenant->is_active()) return LinkError{"The tenant is suspended.", true};
  if (!tenant->refusal_of_records().empty())
    return LinkError{"The tenant has reached its limit of stored bytes.", true};
  if (piece.highest_producer_id == kNoProducerId || has_room_for_producers(*tenant, 1, StateUse::growth)) return tenant;
  partition_->log().appender().forget_expired_producers();  // Old records have many that the source has removed.
  partition_->log_moved();
  return LinkError{"The producers of the tenant exceed its limit max.state.bytes.", true};
}

Task<LinkResult<>> CopiedPartition::append_piece(const CopyPiece& piece) {
  if (auto role = check_role(); !role) co_return role;
  const auto tenant = admit_for_tenant(piece);
  if (!tenant) co_return tenant.error();
  if (is_empty()) same_keys_at_ = host_.now();
  const std::int64_t producers_before = std::ssize(log().producers().producers());
  const auto appended = co_await partition_->copier().append(piece.bytes, leader_epoch_);
  if (!appended && log().encryption() != nullptr && appended.error() != storage::Errc::unsupported_message_format) {
    LinkError error = not_written(appended.error(), piece.begin);
    if (error.is_final) error.message = "Check that this broker has the tenant's encryption key. " + error.message;
    co_return error;
  }
  if (!appended) co_return not_written(appended.error(), piece.begin);
  progress_.appended(piece, host_.link.phase != LinkPhase::copying, host_.now());
  unreplicated_bytes_ += piece.bytes.size();
  if (*tenant) {
    const std::int64_t new_producers = std::ssize(log().producers().producers()) - producers_before;
    count_copied(*(*tenant)->usage(), std::ssize(piece.bytes), std::max<std::int64_t>(new_producers, 0));
  }
  co_return LinkResult<>();
}

Task<LinkResult<>> CopiedPartition::follow_log_start() {
  const Offset start = std::min(source_start_, log().high_watermark());
  if (start <= log().log_start_offset()) co_return LinkResult<>();
  if (auto role = check_role(); !role) co_return role;
  const auto raised = co_await partition_->upkeep().raise_log_start(start);
  if (!raised) co_return not_written(raised.error(), start);
  co_return LinkResult<>();
}

}  // namespace muir::server
