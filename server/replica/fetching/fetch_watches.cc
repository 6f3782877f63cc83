#include "server/replica/fetching/fetch_watches.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "server/replica/partitions/partition.h"

namespace muir::server {

// Passes moved slots from the shards of the partitions to that of the fetch.  Only one fetch or session uses its lock.
class MovedSlots final : public Message, public std::enable_shared_from_this<MovedSlots> {
 public:
  // These two are called on the shard of the partition.  The first wakes no fetch.
  void list(FetchSlotId slot) {
    const std::scoped_lock lock(mutex_);
    slots_.push_back(slot);
  }

  void add(FetchSlotId slot) {
    std::unique_lock lock(mutex_);
    slots_.push_back(slot);
    has_news_ = true;
    if (!std::exchange(is_awaited_, false) || in_flight_) return;
    if (Shard::current() == &shard_) return wait_->moved();
    in_flight_ = shared_from_this();
    lock.unlock();
    shard_.send(*this);
  }

  // Swaps the slots with an empty vector, so that both keep their memory.
  void take(std::vector<FetchSlotId>& slots) {
    const std::scoped_lock lock(mutex_);
    has_news_ = false;
    slots.swap(slots_);
  }

  // Makes the next add() wake `wait`.  Returns false instead if there was one since take().
  bool begin_wait(FetchWait& wait) {
    const std::scoped_lock lock(mutex_);
    is_awaited_ = !has_news_;
    wait_ = is_awaited_ ? &wait : nullptr;
    return is_awaited_;
  }

  void end_wait() {
    const std::scoped_lock lock(mutex_);
    is_awaited_ = false;
    wait_ = nullptr;
  }

  // The message may arrive during a later wait, or after the last.
  void run() override {
    std::shared_ptr<MovedSlots> self;
    const std::scoped_lock lock(mutex_);
    self = std::move(in_flight_);
    if (wait_ != nullptr) wait_->moved();
  }

  std::atomic<Instant> last_request{Instant{}};

 private:
  Shard& shard_ = *Shard::current();
  std::mutex mutex_;  // For all that follows.
  std::vector<FetchSlotId> slots_;
  FetchWait* wait_ = nullptr;
  bool has_news_ = false;
  bool is_awaited_ = false;
  std::shared_ptr<MovedSlots> in_flight_;  // This object, while it is in the mailbox of its shard.
};

WatchHomes::~WatchHomes() {
  for (std::size_t home = 0; home < size(); ++home) free_abandoned(home);
}

void WatchHomes::abandon(std::size_t home, std::unique_ptr<HomeWatches> watches) {
  if (shards_[home] == Shard::current()) return;
  HomeWatches* const added = watches.release();
  std::atomic<HomeWatches*>& top = abandoned_[home].top;
  added->next_abandoned_ = top.load(std::memory_order_relaxed);
  while (!top.compare_exchange_weak(added->next_abandoned_, added, std::memory_order_release)) {
  }
}

void WatchHomes::free_abandoned(std::size_t home) {
  std::atomic<HomeWatches*>& top = abandoned_[home].top;
  if (top.load(std::memory_order_relaxed) == nullptr) return;
  std::unique_ptr<HomeWatches> next(top.exchange(nullptr, std::memory_order_acquire));
  while (next) next.reset(next->next_abandoned_);
}

void HomeWatches::Watch::report_progress() const {
  if (idle_follower == kNoNode) return;
  const Instant time = owner->moved_->last_request.load(std::memory_order_relaxed);
  partition->reader().follower_stayed_caught_up(idle_follower, fetch_offset, time);
}

void HomeWatches::Watch::partition_moved() {
  report_progress();
  owner->moved_->add(slot);
}

// A follower gets the new high watermark with the response that something else causes.
bool HomeWatches::Watch::outlasts(Move move) {
  if (move != outlasted) return false;
  if (move == Move::high_watermark && !std::exchange(is_listed, true)) owner->moved_->list(slot);
  return true;
}

HomeWatches::~HomeWatches() {
  for (const auto& [slot, watch] : watches_)
    if (watch.is_linked()) watch.report_progress();
}

void HomeWatches::watch(const FetchPartition& wanted, Partition& partition, const PartitionRead& read,
                        const FetchReader& reader) {
  if (partition.moves() != read.moves) return moved_->add(wanted.slot);
  Watch& watch = watches_[wanted.slot];
  watch.unlink();
  watch.owner = this;
  watch.partition = &partition;
  watch.slot = wanted.slot;
  watch.fetch_offset = wanted.fetch_offset;
  watch.idle_follower = read.is_idle ? reader.follower : kNoNode;
  watch.is_listed = false;
  watch.outlasted.reset();
  if (reader.isolation != FetchIsolation::log_end) watch.outlasted = Move::log_end;
  if (reader.follower != kNoNode && wanted.high_watermark == Offset{INT64_MAX}) watch.outlasted = Move::high_watermark;
  partition.watch_next_move(watch);
}

bool HomeWatches::end(FetchSlotId slot) {
  const auto found = watches_.find(slot);
  if (found == watches_.end() || !found->second.is_linked()) return false;
  found->second.unlink();
  found->second.report_progress();
  return found->second.idle_follower != kNoNode;
}

void HomeWatches::forget(std::span<const FetchSlotId> slots) {
  for (const FetchSlotId slot : slots) {
    end(slot);
    watches_.erase(slot);
  }
  // The buckets of partitions that were forgotten count for no tenant.
  if (!slots.empty() && watches_.bucket_count() / 8 > watches_.size()) watches_.rehash(0);
}

FetchWatches::FetchWatches(WatchHomes& homes)
    : homes_(homes), moved_(std::make_shared<MovedSlots>()), by_home_(homes.size()) {}

FetchWatches::~FetchWatches() {
  for (std::size_t home = 0; home < by_home_.size(); ++home)
    if (by_home_[home]) homes_.abandon(home, std::move(by_home_[home]));
}

HomeWatches& FetchWatches::on(std::size_t home) {
  if (!by_home_[home]) by_home_[home] = std::make_unique<HomeWatches>(homes_, home, moved_);
  return *by_home_[home];
}

void FetchWatches::note_request(Instant time) { moved_->last_request.store(time, std::memory_order_relaxed); }

std::span<const FetchSlotId> FetchWatches::take_moved() {
  taken_.clear();
  moved_->take(taken_);
  std::ranges::sort(taken_);
  taken_.erase(std::unique(taken_.begin(), taken_.end()), taken_.end());
  return taken_;
}

Task<bool> FetchWatches::wait_for_move(FetchWait& wait, Instant deadline) {
  if (!moved_->begin_wait(wait)) co_return !wait.has_expired();
  const bool in_time = co_await wait.wait_until(deadline);
  moved_->end_wait();
  wait.reset();
  co_return in_time;
}

}  // namespace muir::server
