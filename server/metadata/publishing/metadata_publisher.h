#pragma once

#include <atomic>
#include <deque>
#include <utility>
#include <vector>

#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/publishing/metadata_listener.h"
#include "server/metadata/publishing/metadata_loader.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/runtime/shard.h"

namespace muir::server {

// Publishes each committed state of the cluster in the broker: first to the subscribers, then to the requests of every
// shard, in order and one at a time.  A client that sees a new topic therefore finds its partitions open.  Receives the
// log on the controller's shard and publishes on the first shard.
class MetadataPublisher final : public MetadataListener {
 public:
  MetadataPublisher(Shard& controller_shard, std::vector<Shard*> shards, MetadataCache& cache);

  // `subscriber` outlives this.  Subscribers apply an image in the order of their subscription.  Called before run().
  void subscribe(MetadataSubscriber& subscriber) { subscribers_.push_back(&subscriber); }

  // Returns the newest image read from the log.  On the controller's shard.
  Task<MetadataImagePtr> latest();

  // Publishes `image` and every later one, until stop().  One task on the first shard.
  Task<void> run(MetadataImagePtr image);
  void stop();  // On the first shard.

  // Returns when all records below `end` of the metadata log are published, or after `patience`.  On the first shard.
  Task<void> until_published(Offset end, std::chrono::milliseconds patience);

  const MetadataImagePtr& published() const { return published_; }  // On the first shard.
  Instant published_at() const { return published_at_; }            // On any thread.

  void on_load_snapshot(const LoadedSnapshot& snapshot) override;
  void on_committed(const CommittedBatch& batch) override;
  void on_leader(Epoch) override {}
  void on_resigned(Epoch) override {}
  void on_withdrawn() override {}

 private:
  struct Update {
    MetadataImagePtr image;
    MetadataChanges changes;
  };
  struct Waiter {
    Offset end;
    Sleep* sleep;
  };
  // Carries updates from the controller's shard to the first; only one is in transit at a time.
  struct Handover final : Message {
    MetadataPublisher* publisher = nullptr;
    std::deque<Update> updates;
    bool is_delivered = false;
    void run() override;
  };

  void enqueue(MetadataImagePtr image, const MetadataChanges& changes);
  void hand_over();
  Task<void> publish(Update update);
  Task<void> show_to_all(MetadataImagePtr image);
  static Task<void> show(MetadataCache& cache, MetadataImagePtr image);

  Shard& controller_shard_;
  std::vector<Shard*> shards_;
  MetadataCache& cache_;

  // On the controller's shard.
  MetadataLoader loader_;
  std::deque<Update> read_;
  bool is_handing_over_ = false;
  Handover handover_;

  // On the first shard.
  std::deque<Update> arrived_;
  Completion<bool>* work_ = nullptr;
  MetadataImagePtr published_;
  std::atomic<Instant> published_at_{};
  std::vector<Waiter> waiters_;
  std::vector<MetadataSubscriber*> subscribers_;
  bool is_stopping_ = false;
};

}  // namespace muir::server
