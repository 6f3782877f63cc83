#include "server/broker/tiering/segment_uploader.h"

#include <thread>
#include <tuple>
#include <utility>

#include "server/runtime/log.h"
#include "storage/encryption/log_cipher.h"

namespace muir::server {
namespace {

Task<Result<std::optional<storage::ClosedSegment>>> open_for_upload(Partition& partition, Epoch leader_epoch) {
  if (!partition.state().is_leader() || partition.state().leader_epoch() != leader_epoch)
    co_return std::optional<storage::ClosedSegment>();
  const auto log = partition.shared_log();
  co_await partition.recopier().rebuild_transaction_index();  // The last attempt may have found damage.
  co_return co_await log->tiering().open_next_upload();
}

// A read that finds damage repairs it from other replicas.
Task<void> repair_local_copy(HostedReplicas& replicas, PartitionKey key, Offset offset) {
  const PartitionFetch fetch{.fetch_offset = offset, .at_least_one_batch = true, .only_locates = true};
  const auto read = [&fetch](Partition& partition) { return partition.reader().read(fetch, FetchReader()); };
  std::ignore = co_await replicas.on_partition(key, read);
}

// Messages of the old formats have no epoch, so the log's first one stands for them.
storage::RemoteSegment record_of(const storage::ClosedSegment& closed, const storage::LogHistory& history) {
  storage::RemoteSegment segment;
  segment.id = Uuid::random();
  segment.start_offset = closed.base_offset;
  segment.last_offset = closed.prefix.end_offset + -1;
  segment.size_bytes = static_cast<std::int32_t>(closed.log.size_bytes);
  segment.max_timestamp_ms = closed.largest_timestamp;
  segment.epochs = history.epochs_between(closed.base_offset, closed.prefix.end_offset);
  segment.is_txn_index_empty = closed.transaction_index.size_bytes == 0;
  return segment;
}

storage::SegmentUpload content_of(storage::ClosedSegment closed, const storage::LogCipher* cipher) {
  return {.log = std::move(closed.log),
          .offset_index = std::move(closed.offset_index),
          .time_index = std::move(closed.time_index),
          .transaction_index = std::move(closed.transaction_index),
          .producer_snapshot = std::move(closed.prefix.producer_snapshot),
          .leader_epochs = closed.prefix.epochs.format(),
          .is_encrypted_at_rest = cipher != nullptr && cipher->metadata().plain_end_offset <= closed.base_offset};
}

}  // namespace

SegmentUploader::SegmentUploader(TieringContext& context, RemoteMetadata& metadata, SegmentRemover& remover)
    : context_(context),
      metadata_(metadata),
      remover_(remover),
      turns_(context.settings.copier_threads, Pool::kSpareThreadsMax),
      pool_(context.settings.copier_threads, Pool::Standing::background) {
  apply_settings();
}

void SegmentUploader::start_next() {
  if (const auto next = turns_.start()) (*next)->complete(true);
}

Task<void> SegmentUploader::run(std::shared_ptr<TieredReplica> replica) {
  replica->is_uploading = true;
  for (bool goes_on = true; goes_on;) {
    const TransferOwner owner = context_.broker.owner_of(replica->partition.topic);
    Completion<bool> turn;
    turns_.add(owner.budget.get(), &turn);
    start_next();
    co_await turn;
    co_await YieldToLoop();  // Many uploads that end at once must not nest on the stack.
    goes_on = co_await upload_next(*replica, owner);
    replica->running_upload = kZeroUuid;
    turns_.finish(owner.budget.get());
    start_next();
  }
  if (!replica->is_leader) troubles().clear(Job::tiered_upload, subject_of(replica->partition));
  replica->is_uploading = false;
}

Task<bool> SegmentUploader::upload_next(TieredReplica& replica, TransferOwner owner) {
  const PartitionKey key = key_of(replica.partition);
  const auto view = co_await replica.update(context_, metadata_, false);
  if (!view || !view->is_leader || !view->next_upload_bytes || view->history.epochs.empty()) co_return false;
  const storage::RemoteSegments* const segments = metadata_.segments_of(key);
  if (segments == nullptr || segments->failed_upload_count() >= kFailedUploadsMax) co_return false;
  if (context_.is_stopping || !replica.is_leader) co_return false;
  // Only small segments count against a limit.
  const std::uint64_t counted_bytes = replica.repeats_upload ? UINT64_MAX : *view->next_upload_bytes;
  if (!context_.broker.may_upload(replica.partition.topic, counted_bytes)) co_return false;
  const auto open = [&view](Partition& partition) { return open_for_upload(partition, view->leader_epoch); };
  auto closed = co_await context_.broker.replicas.on_partition(key, open);
  if (!closed) {
    context_.count(replica.partition.topic, &TieringCounts::copy_errors);
    context_.warn(Job::tiered_upload, "Failed to open a segment for its upload", replica.partition,
                  closed.error().message());
  }
  // Another update of the log may have overtaken this one.
  if (!closed || !*closed || (*closed)->prefix.end_offset <= view->uploaded_end) co_return false;
  storage::SegmentAddress address{replica.partition, record_of(**closed, view->history), owner.tenant};
  address.segment.broker = context_.settings.self;
  address.segment.event_timestamp_ms = context_.wall_ms();
  storage::SegmentUpload content = content_of(std::move(**closed), view->cipher.get());
  content.lineage = context_.broker.owned->claim().value_or(StoreClaim()).lineage;
  const bool is_uploaded = co_await upload(replica, std::move(owner), std::move(address), std::move(content));
  replica.repeats_upload = !is_uploaded;
  co_return is_uploaded;
}

// After a failure a small object goes first, so that an outage does not use up the space for the metadata.
Task<bool> SegmentUploader::can_write(const TieredReplica& replica, TransferOwner owner) {
  OwnedStore& store = *context_.broker.owned;
  const auto check = [&] {
    const Troubles::Attempt attempt(Job::tiered_upload, subject_of(replica.partition));
    const auto claim = replica.repeats_upload ? store.claim() : std::nullopt;
    return claim ? StateEntries().store(store, claim->folder(store.unchecked()) + "probe") : store.check_owner();
  };
  const auto checked = co_await context_.transfer(pool_, std::move(owner), check);
  if (checked || !replica.is_leader) co_return replica.is_leader.load();
  context_.count(replica.partition.topic, &TieringCounts::copy_errors);
  context_.warn(Job::tiered_upload, "Failed to upload a segment", replica.partition, checked.error().message);
  co_return false;
}

// Runs on the thread of the upload.
bool SegmentUploader::admit(const TieredReplica& replica, std::size_t bytes) {
  constexpr std::chrono::milliseconds kQuotaCheckInterval{50};
  while (!context_.is_stopping && replica.is_leader) {
    if (!quota_.is_exceeded(context_.now())) {
      quota_.record(bytes, context_.now());
      return true;
    }
    std::this_thread::sleep_for(kQuotaCheckInterval);
  }
  return false;
}

Task<bool> SegmentUploader::upload(TieredReplica& replica, TransferOwner owner, storage::SegmentAddress address,
                                   storage::SegmentUpload content) {
  const std::string& topic = replica.partition.topic;
  const bool is_writable = co_await can_write(replica, owner);
  if (!is_writable) co_return false;
  replica.running_upload = address.segment.id;
  const std::vector<storage::RemoteSegment> started(1, address.segment);
  const bool is_started = co_await metadata_.write(address.partition, started, storage::RemoteState::copy_started);
  if (!is_started && replica.is_leader)
    troubles().report(Job::tiered_upload, subject_of(address.partition), "failed to write to __remote_log_metadata");
  if (!is_started) co_return false;
  context_.count(topic, &TieringCounts::copy_requests);
  const auto copy = [&] {
    std::optional<Troubles::Attempt> attempt(std::in_place, Job::tiered_upload, subject_of(address.partition));
    content.admit = [&](std::size_t bytes) {
      attempt.reset();  // To wait for the quota is no trouble.
      const bool is_admitted = admit(replica, bytes);
      attempt.emplace(Job::tiered_upload, subject_of(address.partition));
      return is_admitted;
    };
    return context_.broker.store->upload(address, content);
  };
  auto uploaded = co_await context_.transfer(pool_, std::move(owner), copy);
  content = {};
  if (uploaded) {
    troubles().clear(Job::tiered_upload, subject_of(address.partition));
    address.segment.custom_metadata = std::move(*uploaded);
    co_return co_await finish(std::move(address));
  }
  if (replica.is_leader) {
    context_.count(topic, &TieringCounts::copy_errors);
    context_.warn(Job::tiered_upload, "Failed to upload a segment", address.partition, uploaded.error().message);
  }
  co_await remover_.discard_upload(address);
  if (uploaded.error().offset >= 0)
    co_await repair_local_copy(context_.broker.replicas, key_of(address.partition), Offset{uploaded.error().offset});
  co_return false;
}

// A write that seems to have failed may be committed, and replicas then delete their copies.  So the segment is never
// given up here.  Only if another broker has begun its deletion first are the objects removed.
Task<bool> SegmentUploader::finish(storage::SegmentAddress address) {
  const std::vector<storage::RemoteSegment> finished(1, address.segment);
  for (;;) {
    const bool is_written = co_await metadata_.write(address.partition, finished, storage::RemoteState::copy_finished);
    if (is_written && metadata_.segments_of(key_of(address.partition)) != nullptr) break;
    const bool is_running = co_await context_.pauses.sleep(context_.settings.retry_backoff);
    if (!is_running) co_return false;
  }
  const storage::RemoteSegment* const stored = metadata_.find(key_of(address.partition), address.segment.id);
  if (stored == nullptr || stored->state != storage::RemoteState::copy_finished) {
    co_await remover_.discard_upload(address);
    co_return false;
  }
  context_.count(address.partition.topic, &TieringCounts::copy_bytes, static_cast<std::uint64_t>(stored->size_bytes));
  log_info("Uploaded a segment", field("topic", address.partition.topic),
           field("partition", address.partition.partition.value), field("start_offset", stored->start_offset.value),
           field("last_offset", stored->last_offset.value), field("id", stored->id.to_string()));
  co_return true;
}

}  // namespace muir::server
