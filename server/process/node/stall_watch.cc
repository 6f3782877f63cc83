#include "server/process/node/stall_watch.h"

#include <algorithm>

#include "server/replica/directories/storage_wait.h"
#include "server/runtime/log.h"
#include "storage/disk/descriptor_reserve.h"
#include "storage/disk/open_files.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr int kChecksPerSession = 20;
constexpr milliseconds kCheckIntervalMin{20};
constexpr milliseconds kCheckIntervalMax{500};

std::int64_t milliseconds_of(Instant::duration time) { return std::chrono::floor<milliseconds>(time).count(); }

// Newer metadata than the subscribers have is safe for requests: partitions and coordinators check their own state.
void show(MetadataCache& cache, const MetadataImagePtr& image) {
  if (image != nullptr && cache.image()->last_offset < image->last_offset) cache.publish(image);
}

}  // namespace

StallWatch::StallWatch(SharedServer& shared, ControllerChannel& controller, const DiskCalls& disk_calls,
                       std::function<void(bool)> set_fenced)
    : shared_(shared),
      disk_calls_(disk_calls),
      set_fenced_(std::move(set_fenced)),
      session_(shared.config->broker_session_timeout_ms),
      policy_(session_),
      heartbeats_(shared, controller),
      periodic_(shared.listener_shard) {
  for (Shard* const shard : shared.shards) watched_.emplace_back().shard = shard;
  watched_.emplace_back().shard = &shared.controller_shard;
}

Task<void> StallWatch::start(std::int64_t broker_epoch) {
  return call(shared_.listener_shard, [this, broker_epoch] { return begin(broker_epoch); });
}

Task<void> StallWatch::stop() {
  return call(shared_.listener_shard, [this] { return end(); });
}

Task<void> StallWatch::begin(std::int64_t broker_epoch) {
  broker_epoch_ = broker_epoch;
  image_ = shared_.metadata.image();
  checked_at_ = running_since_ = shared_.clock.now();
  const auto interval = std::clamp(session_ / kChecksPerSession, kCheckIntervalMin, kCheckIntervalMax);
  tasks_.spawn("watch for stalls", periodic_.run(interval, interval, [this] { return check(); }));
  co_return;
}

Task<void> StallWatch::end() {
  periodic_.stop();
  co_await heartbeats_.close();
  co_await tasks_.close();
}

Task<void> StallWatch::check() {
  const Instant now = shared_.clock.now();
  // The time in which the whole process was stopped says nothing about its disks.
  if (now - std::exchange(checked_at_, now) > session_ / 2) running_since_ = now;
  const Instant::duration stall = std::min(stall_at(now), now - running_since_);
  // The controller's shard may hang since before it could pass on an image that was published.
  if (image_->last_offset < shared_.metadata.image()->last_offset) image_ = shared_.metadata.image();
  const bool is_stalled = stall >= session_ / 2;
  if (is_stalled && !has_warned_) log_warn("A disk or a shard does not respond", field("ms", milliseconds_of(stall)));
  has_warned_ = is_stalled;
  if (is_stalled || policy_.has_given_up()) act(situation_with(stall), now);

  const MetadataImagePtr early = is_stalled && registration() != nullptr ? image_ : nullptr;
  show(shared_.metadata, early);
  for (Watched& watched : watched_) {
    if (watched.asked_at) continue;
    watched.asked_at = now;
    tasks_.spawn("check a shard", ask(watched, early));
  }
  co_return;
}

// A long sync that nobody waits for is no stall.  Neither is an append that waits for a processor or a key.
Instant::duration StallWatch::stall_at(Instant now) const {
  const Instant::duration disk_call = now - disk_calls_.oldest().value_or(now);
  Instant::duration stall{};
  for (const Watched& watched : watched_)
    stall = std::max({stall, now - watched.asked_at.value_or(now), std::min(watched.storage_wait, disk_call)});
  return stall;
}

StallPolicy::Situation StallWatch::situation_with(Instant::duration stall) const {
  const NodeId self = shared_.config->node_id;
  const auto is_successor = [&](NodeId id) { return id != self && image_->cluster.is_active(id); };
  StallPolicy::Situation situation{stall};
  for (const auto& [topic_id, topic] : image_->topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      if (!contains(partition->replicas, self)) continue;
      situation.has_successors |= std::ranges::any_of(partition->isr, is_successor);
      situation.is_missed |= !partition->has_leader();
    }
  }
  return situation;
}

// Returns null if the metadata does not have the registration of this process.
const BrokerRegistration* StallWatch::registration() const {
  const BrokerRegistration* const broker = image_->cluster.broker(shared_.config->node_id);
  return broker != nullptr && broker->epoch == broker_epoch_ ? broker : nullptr;
}

void StallWatch::act(const StallPolicy::Situation& situation, Instant now) {
  const bool had_given_up = policy_.has_given_up();
  policy_.observe(situation, now);
  const bool has_given_up = policy_.has_given_up();
  if (has_given_up != had_given_up) set_fenced_(has_given_up);
  if (has_given_up && !had_given_up)
    log_error("Giving up the partitions of this broker until its disk responds",
              field("ms", milliseconds_of(situation.stall)));
  if (had_given_up && !has_given_up) log_info("Taking part again: the disk responds");

  const BrokerRegistration* const broker = registration();
  if (broker == nullptr || broker->is_fenced) return;
  // The only broker gains nothing from being fenced because its first shard cannot send heartbeats.
  if (has_given_up || image_->cluster.brokers().size() == 1) heartbeats_.send(*image_, broker_epoch_, has_given_up);
}

Task<void> StallWatch::ask(Watched& watched, MetadataImagePtr image) {
  const auto respond_there = [this, &image] { return respond(image); };
  Response response = co_await call(*watched.shard, respond_there);
  watched.asked_at.reset();
  watched.storage_wait = response.storage_wait;
  if (response.newest != nullptr) image_ = std::move(response.newest);
}

// On the shard that is asked.
Task<StallWatch::Response> StallWatch::respond(MetadataImagePtr image) {
  Response response;
  if (Shard::current() == &shared_.controller_shard) {
    response.newest = co_await shared_.publisher.latest();
    co_return response;
  }
  show(shared_.metadata, image);
  // Another thread may be waiting for a descriptor that an idle log of this shard has.
  storage::OpenFiles* const files = storage::OpenFiles::of_this_thread();
  if (files != nullptr && !storage::DescriptorReserve::refill()) files->give_back_unused();
  const Instant now = shared_.clock.now();
  response.storage_wait = now - StorageWait::oldest().value_or(now);
  co_return response;
}

}  // namespace muir::server
