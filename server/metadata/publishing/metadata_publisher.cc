#include "server/metadata/publishing/metadata_publisher.h"

#include "server/metadata/image/record_codec.h"
#include "server/runtime/broadcast.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/schema/no_op_record.h"

namespace muir::server {
namespace {

// Only the offset of the image moves.  It must not lag behind that of a node which got the batch in a snapshot.
void pass_control_batch(MetadataLoader& loader, const CommittedBatch& batch) {
  if (loader.image()->last_offset == kNoOffset) return;  // Nothing is published before the first metadata.
  const OwnedBytes no_op = encode_record(wire::NoOpRecord{}, 0).value();
  const ByteView record = no_op;
  const auto loaded = loader.load({batch.end_offset + -1, batch.epoch, batch.timestamp_ms, {&record, 1}});
  CHECK(loaded);
  loader.flush();
}

}  // namespace

MetadataPublisher::MetadataPublisher(Shard& controller_shard, std::vector<Shard*> shards, MetadataCache& cache)
    : controller_shard_(controller_shard),
      shards_(std::move(shards)),
      cache_(cache),
      loader_([this](MetadataImagePtr image, const MetadataChanges& changes) { enqueue(std::move(image), changes); }),
      published_(std::make_shared<MetadataImage>()) {
  handover_.publisher = this;
}

// Ends the process if the metadata cannot be applied: the previous image would be outdated.
void MetadataPublisher::on_load_snapshot(const LoadedSnapshot& snapshot) {
  const auto loaded = loader_.load_snapshot(snapshot.id.offset, snapshot.id.epoch, snapshot.last_contained_timestamp_ms,
                                            snapshot.records);
  if (!loaded) log_error("Cannot load the metadata snapshot", field("error", loaded.error().message()));
  CHECK(loaded);
  count_event(Event::metadata_snapshots_loaded);
}

void MetadataPublisher::on_committed(const CommittedBatch& batch) {
  if (batch.records.empty()) return pass_control_batch(loader_, batch);
  const Instant began = controller_shard_.clock().now();
  const auto loaded = loader_.load({batch.base_offset, batch.epoch, batch.timestamp_ms, batch.records});
  if (!loaded) log_error("Cannot apply committed metadata", field("error", loaded.error().message()));
  CHECK(loaded);
  loader_.flush();
  record(Measure::metadata_batch_records, batch.records.size());
  record(Measure::metadata_batch_processing, controller_shard_.clock().now() - began);
}

void MetadataPublisher::enqueue(MetadataImagePtr image, const MetadataChanges& changes) {
  read_.push_back({std::move(image), changes});
  hand_over();
}

void MetadataPublisher::hand_over() {
  if (is_handing_over_ || read_.empty()) return;
  is_handing_over_ = true;
  handover_.updates = std::exchange(read_, {});
  shards_.front()->send(handover_);
}

// Delivers the updates on the first shard, then returns to the controller's shard to check for more.
void MetadataPublisher::Handover::run() {
  if (is_delivered) {
    is_delivered = false;
    publisher->is_handing_over_ = false;
    publisher->hand_over();
    return;
  }
  for (Update& update : updates) publisher->arrived_.push_back(std::move(update));
  updates.clear();
  if (publisher->work_ != nullptr) std::exchange(publisher->work_, nullptr)->complete(true);
  is_delivered = true;
  publisher->controller_shard_.send(*this);
}

Task<MetadataImagePtr> MetadataPublisher::latest() { co_return loader_.image(); }

void MetadataPublisher::stop() {
  is_stopping_ = true;
  if (work_ != nullptr) std::exchange(work_, nullptr)->complete(true);
}

Task<void> MetadataPublisher::run(MetadataImagePtr image) {
  const Offset loaded = image->last_offset;
  // A named variable, because gcc 12 destroys a braced temporary in a co_await expression twice.
  Update first;
  first.image = std::move(image);
  first.changes.is_snapshot = true;
  co_await publish(std::move(first));
  while (!is_stopping_) {
    if (arrived_.empty()) {
      Completion<bool> work;
      work_ = &work;
      co_await work;
      continue;
    }
    Update update = std::move(arrived_.front());
    arrived_.pop_front();
    if (update.image->last_offset <= loaded) continue;  // The loaded image contains it.
    co_await publish(std::move(update));
  }
}

Task<void> MetadataPublisher::publish(Update update) {
  // Most images differ from the previous one only by a NoOp record.
  if (!update.changes.empty()) {
    for (MetadataSubscriber* subscriber : subscribers_) {
      co_await subscriber->apply(update.image, update.changes);
      if (is_stopping_) co_return;  // A subscriber may have found that the image is meant for another process.
    }
  }
  co_await show_to_all(update.image);
  published_ = std::move(update.image);
  published_at_ = shards_.front()->clock().now();
  std::vector<Sleep*> ended;
  for (const Waiter& waiter : waiters_) {
    if (published_->last_offset + 1 >= waiter.end) ended.push_back(waiter.sleep);
  }
  for (Sleep* sleep : ended) sleep->wake();  // Each waiter removes its own entry.
}

Task<void> MetadataPublisher::show(MetadataCache& cache, MetadataImagePtr image) {
  // A shard may be ahead: while a disk hangs, it gets images that the subscribers have not applied.
  if (cache.image()->last_offset <= image->last_offset) cache.publish(std::move(image));
  co_return;
}

Task<void> MetadataPublisher::show_to_all(MetadataImagePtr image) {
  const auto show_there = [this, &image] { return show(cache_, image); };
  co_await broadcast(shards_, show_there);
}

Task<void> MetadataPublisher::until_published(Offset end, std::chrono::milliseconds patience) {
  if (published_->last_offset + 1 >= end) co_return;
  Shard& shard = *Shard::current();
  Sleep sleep(shard.timers(), shard.clock().now() + patience);
  waiters_.push_back({end, &sleep});
  co_await sleep;
  std::erase_if(waiters_, [&](const Waiter& waiter) { return waiter.sleep == &sleep; });
}

}  // namespace muir::server
