#include "server/kraft/quorum/quorum_leader.h"

#include <algorithm>
#include <utility>

#include "server/errors/quorum_errc.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {

constexpr std::int16_t kDynamicQuorumVersion = 1;  // The level of kraft.version that KIP-853 adds.

Result<AppendedRange> QuorumLeader::append(Epoch epoch, std::vector<OwnedBytes> records, bool atomic) {
  if (core_.has_failed) return QuorumErrc::log_failed;
  if (core_.leader_epoch != epoch || core_.is_stopping) return QuorumErrc::not_leader;
  const std::vector<ByteView> values(records.begin(), records.end());
  std::vector<QueuedBatch> batches;
  Offset next = core_.next_offset;
  std::size_t bytes = queued_bytes_;
  for (std::span<const ByteView> rest = values; !rest.empty();) {
    const std::size_t count = count_that_fits(rest);
    if (count == 0 || (atomic && count < rest.size())) return QuorumErrc::batch_too_large;
    auto batch = build_batch(next, epoch, core_.clock.wall_ms(), rest.first(count));
    if (!batch) return batch.error();
    const Offset end = next + static_cast<std::int64_t>(count);
    bytes += batch->size();
    batches.push_back({next, end, std::move(*batch)});
    next = end;
    rest = rest.subspan(count);
  }
  if (bytes > kQueuedBytesMax) return QuorumErrc::too_many_records;

  count_event(Event::metadata_records_appended, records.size());
  const AppendedRange range{core_.next_offset, next};
  core_.next_offset = next;
  queued_bytes_ = bytes;
  std::ranges::move(batches, std::back_inserter(queue_));
  core_.hooks.wake();
  return range;
}

Result<AppendedRange> QuorumLeader::append_voters(const storage::VoterSet& voters) {
  if (core_.has_failed) return QuorumErrc::log_failed;
  if (!core_.leader_epoch || core_.is_stopping) return QuorumErrc::not_leader;
  if (!has_committed_epoch() || !has_committed_voters()) return QuorumErrc::voters_not_committed;
  std::vector<ControlRecord> records;
  if (core_.state.voters().kraft_version() == 0) records.push_back(kraft_version_record(kDynamicQuorumVersion));
  records.push_back(kraft_voters_record(voters));
  auto batch = build_control_batch(core_.next_offset, *core_.leader_epoch, core_.clock.wall_ms(), records);
  if (!batch) return batch.error();
  const AppendedRange range{core_.next_offset, core_.next_offset + std::ssize(records)};
  queued_bytes_ += batch->size();
  queue_.push_back({range.base_offset, range.end_offset, std::move(*batch), true});
  core_.next_offset = appended_voters_end_ = range.end_offset;
  core_.hooks.wake();
  return range;
}

bool QuorumLeader::has_committed_voters() const {
  return appended_voters_end_ <= core_.high_watermark &&
         core_.state.voters().voters_offset().value_or(kNoOffset) < core_.high_watermark;
}

std::int16_t QuorumLeader::appended_kraft_version() const {
  const std::int16_t version = core_.state.voters().kraft_version();
  return Offset{0} < appended_voters_end_ ? std::max(version, kDynamicQuorumVersion) : version;
}

Task<ProbedVoter> QuorumLeader::probe_voter(storage::Endpoint endpoint) {
  CHECK(core_.hooks.probe_voter && !is_probing_);
  is_probing_ = true;
  auto probing = core_.hooks.probe_voter(std::move(endpoint));
  ProbedVoter probed = co_await std::move(probing);
  is_probing_ = false;
  co_return probed;
}

std::optional<storage::VoterSet> QuorumLeader::reported_voters() const {
  if (appended_kraft_version() > 0) return std::nullopt;
  const storage::QuorumConfig& own = core_.params.quorum;
  std::vector<storage::Voter> reported{{own.local, own.local_endpoints, own.kraft_versions}};
  for (const NodeId id : core_.state.voters().voters().ids()) {
    if (id == own.local.id) continue;
    const auto report = reports_.find(id);
    if (report == reports_.end() || report->second.kraft_versions.max < kDynamicQuorumVersion) return std::nullopt;
    reported.push_back(report->second);
  }
  return storage::VoterSet{std::move(reported)};
}

Task<Result<void>> QuorumLeader::write_queue() {
  auto batches = std::exchange(queue_, {});
  queued_bytes_ = 0;
  for (QueuedBatch& batch : batches) {
    CHECK(batch.base_offset == core_.log->end_offset());
    const auto appended = co_await core_.log->append(batch.bytes, core_.state.epoch());
    if (!appended) co_return appended.error();
    core_.note_room(true);
    CHECK(batch.end_offset == core_.log->end_offset());
    core_.bytes_since_snapshot += batch.bytes.size();
    core_.state.appended(batch.end_offset, core_.state.epoch());
    if (!batch.is_control) continue;
    const auto read = read_batch(batch.bytes);
    CHECK(read && core_.learn_voters(*read));  // append_voters() has built it.
  }
  co_return ok();
}

void QuorumLeader::forget_queue() {
  queue_.clear();
  queued_bytes_ = 0;
  appended_voters_end_ = Offset{0};
  core_.next_offset = core_.log->end_offset();
}

Task<Result<void>> QuorumLeader::committed(Offset end) {
  if (end <= core_.high_watermark) co_return ok();
  if (core_.has_failed) co_return QuorumErrc::log_failed;
  if (!core_.leader_epoch) co_return QuorumErrc::not_leader;
  Completion<Result<void>> done;
  waiters_.push_back({end, &done});
  co_return co_await done;
}

// A waiter that is resumed may wait again, or append.
void QuorumLeader::finish_waiters() {
  std::vector<Completion<Result<void>>*> ready;
  std::erase_if(waiters_, [&](const CommitWaiter& waiter) {
    if (core_.high_watermark < waiter.end) return false;
    ready.push_back(waiter.done);
    return true;
  });
  for (auto* done : ready) done->complete(ok());
}

void QuorumLeader::fail_waiters(Error error) {
  for (const CommitWaiter& waiter : std::exchange(waiters_, {})) waiter.done->complete(error);
}

}  // namespace muir::server
