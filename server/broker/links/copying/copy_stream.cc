#include "server/broker/links/copying/copy_stream.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/copying/log_comparison.h"
#include "server/coordinator/host/concurrently.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kCopyWait{500}, kRecheckPauseMin{2};
constexpr std::chrono::milliseconds kCopyTimeout{10'000}, kTimeoutPerFailure{5'000};
constexpr std::chrono::milliseconds kEmptyFetchInterval{5}, kSourceThrottleMax{30'000};
constexpr std::chrono::seconds kFastFetch{1}, kSlowFetch{4};
constexpr std::int64_t kLimitedFetchesPerSecond = 8;

constexpr std::chrono::milliseconds kProbeInterval{400};
constexpr std::size_t kProbesPerFetchMax = 16;
constexpr int kProbesForGap = 3, kProbesForFailure = 20;

std::size_t record_bytes_of(const wire::FetchResponse& response) {
  std::size_t bytes = 0;
  for (const auto& topic : response.responses)
    for (const auto& data : topic.partitions) bytes += data.records.bytes.size();
  return bytes;
}

bool has_lost_session(const wire::FetchResponse& response) {
  return response.error_code == wire::ErrorCode::FETCH_SESSION_ID_NOT_FOUND ||
         response.error_code == wire::ErrorCode::INVALID_FETCH_SESSION_EPOCH;
}

Task<void> reconcile_compared(LogComparison& one) {
  if (one.result) one.result = co_await one.copy->reconcile(one.source_start, one.common_end);
}

Task<void> apply_fetched(CopySession::Fetched& one, std::shared_ptr<const Instant> confirmed) {
  one.result = co_await one.copy->apply(*one.data, std::move(confirmed));
}

}  // namespace

bool has_newer_leader(const SourceLayout& layout, const CopiedPartition& copy) {
  const SourcePartition* const known = layout.partition(copy.mark().source_topic, copy.key().partition.value);
  return known != nullptr && known->leader_epoch > copy.source_epoch().value;
}

CopyStream::CopyStream(CopyHost& host, SourceCluster& source, NodeId leader, bool has_ids, OnFailure on_failure)
    : host_(host),
      source_(source),
      leader_(leader),
      has_ids_(has_ids),
      on_failure_(std::move(on_failure)),
      confirmed_(std::make_shared<Instant>(host.now())) {}

void CopyStream::recheck(const PartitionKey& key) {
  if (session_.members().contains(key)) changed_.insert(key);
}

void CopyStream::remove(const PartitionKey& key) {
  session_.remove(key);
  changed_.erase(key);
  behind_.erase(key);
}

void CopyStream::fail(const CopiedPartitionPtr& copy, const LinkError& error) {
  remove(copy->key());
  on_failure_(copy, error);
}

Task<void> CopyStream::run() {
  co_await YieldToLoop();  // The router adds further partitions first.
  while (!source_.is_closed() && size() > 0) {
    if (!arrived_.empty()) co_await admit_arrived();
    co_await update_session();
    recheck_pause_ = std::clamp(2 * recheck_pause_, kRecheckPauseMin, kCopyWait);
    const CopyRate* const rate = host_.rate_limit();
    const Instant due = std::max(next_fetch_, rate == nullptr ? next_fetch_ : rate->next_fetch());
    if (!session_.includes_any()) {
      co_await pauses_.wait(recheck_pause_);
    } else if (host_.now() < due) {
      co_await pauses_.wait(std::min<Instant::duration>(due - host_.now(), kCopyWait));
    } else {
      const std::int64_t allowed =
          rate == nullptr ? fetch_bytes_ : 1 + rate->bytes_per_second() / kLimitedFetchesPerSecond;
      const std::int32_t granted =
          host_.memory.reserve(static_cast<std::int32_t>(std::min<std::int64_t>(fetch_bytes_, allowed)));
      const std::chrono::milliseconds wait = changed_.empty() && arrived_.empty() ? kCopyWait : recheck_pause_;
      co_await fetch(granted, wait);
      host_.memory.release(granted);
      if (!was_full_ && !behind_.empty()) co_await probe_stalled();
    }
  }
  for (const auto& [key, copy] : session_.members()) copy->progress().left_session();
}

Task<void> CopyStream::admit_arrived() {
  std::vector<LogComparison> comparisons;
  for (CopiedPartitionPtr& copy : std::exchange(arrived_, {}))
    if (!copy->is_retired()) comparisons.push_back({std::move(copy)});
  if (comparisons.empty()) co_return;
  co_await compare_logs(source_, leader_, comparisons);
  const auto reconcile = [](LogComparison& one) { return reconcile_compared(one); };
  co_await visit_concurrently(comparisons, reconcile);
  for (const LogComparison& one : comparisons) {
    if (!one.result) {
      fail(one.copy, one.result.error());
      continue;
    }
    remove(one.copy->key());
    session_.add(one.copy);
    changed_.insert(one.copy->key());
    failures_ = std::max(failures_, one.copy->progress().failures());
    recheck_pause_ = {};
    has_new_members_ = true;
  }
}

Task<void> CopyStream::update_session() {
  const std::set<PartitionKey> keys = std::exchange(changed_, {});
  TurnBudget budget;
  for (const PartitionKey& key : keys) {
    if (budget.is_spent(1)) co_await budget.next();
    const CopiedPartitionPtr copy = session_.members().at(key);
    LinkResult<> followed;
    if (copy->has_deleted_records()) followed = co_await copy->follow_log_start();
    if (has_newer_leader(source_.layout(), *copy)) followed = LinkError{"The source has elected another leader."};
    if (copy->is_retired()) {
      remove(key);
    } else if (!followed) {
      fail(copy, followed.error());
    } else if (copy->awaits_followers()) {
      session_.exclude(*copy);
      changed_.insert(key);
    } else {
      session_.include(*copy);
      if (copy->has_deleted_records()) changed_.insert(key);
    }
  }
}

Task<LinkResult<Received<wire::FetchResponse>>> CopyStream::send(const wire::FetchRequest& request) {
  const std::optional<std::int16_t> version_max = has_ids_ ? std::nullopt : std::optional(kLastFetchByName);
  const std::chrono::milliseconds timeout = kCopyTimeout + failures_ * kTimeoutPerFailure;
  auto received = co_await source_.call<wire::FetchResponse>(leader_, request, version_max, timeout);
  if (!received) co_return received.error();
  failures_ = 0;
  if (CopyRate* const rate = host_.rate_limit()) rate->record(record_bytes_of(received->message), host_.now());
  const std::chrono::milliseconds throttle{received->message.throttle_time_ms};
  next_fetch_ = std::max(next_fetch_, host_.now() + std::min(throttle, kSourceThrottleMax));
  co_return std::move(received);
}

Task<void> CopyStream::fetch(std::int32_t bytes_max, std::chrono::milliseconds wait) {
  wire::FetchRequest request = session_.next_request();
  request.max_wait_ms = std::exchange(has_new_members_, false) ? 0 : static_cast<std::int32_t>(wait.count());
  request.min_bytes = 1;
  request.max_bytes = bytes_max;
  const Instant began = host_.now();
  const auto received = co_await send(request);
  const Instant arrival = host_.now();
  auto parts =
      received ? session_.read(received->message) : LinkResult<std::vector<CopySession::Fetched>>(received.error());
  if (!parts) {
    if (received && has_lost_session(received->message) && request.session_epoch > 0) co_return;
    fetch_bytes_ = CopyMemory::kFetchBytesMin;
    const auto members = session_.members();
    for (const auto& [key, copy] : members) fail(copy, parts.error());
    co_return;
  }
  const std::size_t bytes = record_bytes_of(received->message);
  if (bytes == 0) next_fetch_ = std::max(next_fetch_, began + kEmptyFetchInterval);  // A source need not wait.
  const auto apply = [this](CopySession::Fetched& one) { return apply_fetched(one, confirmed_); };
  co_await visit_concurrently(*parts, apply);
  for (const CopySession::Fetched& one : *parts) {
    if (one.result) {
      note_response(*one.copy, !one.data->records.bytes.empty());
    } else {
      fail(one.copy, one.result.error());
    }
  }
  if (received->message.throttle_time_ms > 0) {  // The response is empty then, and a larger one would be too.
    fetch_bytes_ = std::max(fetch_bytes_ / 2, CopyMemory::kFetchBytesMin);
    was_full_ = true;
    co_return;
  }
  *confirmed_ = arrival;
  adapt_size(bytes, bytes_max, arrival - began);
}

// Large fetches hide the delay of the network.  Idle streams reserve no memory.
void CopyStream::adapt_size(std::size_t received_bytes, std::int32_t bytes_max, Instant::duration took) {
  was_full_ = std::cmp_greater(received_bytes, bytes_max / 2);
  if (took > kSlowFetch || (!was_full_ && behind_.empty())) {
    fetch_bytes_ = std::max(fetch_bytes_ / 2, CopyMemory::kFetchBytesMin);
  } else if (took < kFastFetch && was_full_) {
    fetch_bytes_ = std::min(fetch_bytes_ * 4, CopyMemory::kFetchBytesMax);
  }
}

void CopyStream::note_response(const CopiedPartition& copy, bool has_records) {
  changed_.insert(copy.key());
  if (has_records) recheck_pause_ = {};
  if (has_records || !copy.is_behind()) behind_.erase(copy.key());
  if (copy.is_behind()) behind_.try_emplace(copy.key(), Backlog{host_.now() + kProbeInterval});
}

Task<void> CopyStream::probe_stalled() {
  std::vector<CopiedPartitionPtr> stalled;
  for (auto& [key, backlog] : behind_) {
    if (stalled.size() == kProbesPerFetchMax) break;
    const CopiedPartitionPtr& copy = session_.members().at(key);
    if (host_.now() < backlog.next_probe || copy->awaits_followers()) continue;
    backlog.next_probe = host_.now() + kProbeInterval;
    stalled.push_back(copy);
  }
  for (const CopiedPartitionPtr& copy : stalled) {
    const auto probed = co_await probe(*copy);
    if (!probed) co_return fail(copy, probed.error());
  }
}

// Fetches one partition alone, so that only the lack of a batch can explain an empty response.  The cleaner of older
// releases leaves none at the end of a log.  The copy then reaches the same end by a batch without records.
Task<LinkResult<>> CopyStream::probe(CopiedPartition& copy) {
  const Offset from = copy.fetch_offset(), known_end = copy.progress().source_end();
  const wire::FetchRequest request = copy.single_fetch(from, 1);  // The first batch is sent whatever its size.
  const auto received = co_await send(request);
  if (!received) co_return received.error();
  const auto& topics = received->message.responses;
  if (received->message.throttle_time_ms > 0 || topics.empty() || topics.front().partitions.empty())
    co_return LinkResult<>();
  const auto& data = topics.front().partitions.front();
  auto done = co_await copy.apply(data, confirmed_);
  if (!done) co_return done;
  note_response(copy, !data.records.bytes.empty());
  if (!data.records.bytes.empty() || data.high_watermark < known_end.value || known_end <= from || !copy.is_behind())
    co_return done;
  const int count = ++behind_.at(copy.key()).empty_probes;
  if (count >= kProbesForFailure)
    co_return LinkError{
        fmt::format("The source sends no records from offset {}, but ends at {}.", from.value, known_end.value), true};
  if (count < kProbesForGap || !copy.log().config().cleanup_compact) co_return done;
  const auto epoch = co_await find_source_epoch(source_, leader_, copy, from);
  if (!epoch) co_return epoch.error();
  const Offset end = epoch->epoch == kNoEpoch ? known_end : std::min(known_end, epoch->end_offset);
  const OwnedBytes batch = empty_batch(from, end, epoch->epoch);
  done = co_await copy.append(batch);
  if (done) done = co_await copy.apply(data, confirmed_);
  note_response(copy, true);
  co_return done;
}

}  // namespace muir::server
