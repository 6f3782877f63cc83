#include "server/net/shard_choice.h"

#include <algorithm>
#include <atomic>

namespace muir::server {
namespace {

// How often run() looks for a shard while all are late.
constexpr std::chrono::milliseconds kChoiceInterval{10};

}  // namespace

struct ShardChoice::Offer {
  Work work;
  std::atomic<bool> is_taken{false};  // Whoever sets it decides about the work.
  Sleep* waiting = nullptr;
};

ShardChoice::ShardChoice(const std::vector<Shard*>& shards, std::chrono::milliseconds wait_max) : wait_max_(wait_max) {
  for (Shard* const shard : shards) candidates_.emplace_back().shard = shard;
}

Task<bool> ShardChoice::run(Work work) {
  Shard& here = *Shard::current();
  const auto offer = std::make_shared<Offer>();
  offer->work = std::move(work);
  while (!offer->is_taken) {
    const Instant now = here.clock().now();
    if (are_all_late_since(now - wait_max_)) co_return offer->is_taken.exchange(true);
    const auto shard = next_responsive();
    Sleep sleep(here.timers(), now + (shard ? kPatience : kChoiceInterval));
    offer->waiting = &sleep;
    if (shard) asking_.spawn("offer a connection", ask(*shard, offer));
    const bool has_timed_out = co_await sleep;
    offer->waiting = nullptr;
    if (has_timed_out && shard && candidates_[*shard].offers > 0 && !is_late(*shard))
      candidates_[*shard].late_since = now;
  }
  co_return true;
}

std::optional<std::size_t> ShardChoice::next_responsive() {
  for (std::size_t left = candidates_.size(); left > 0; --left) {
    const std::size_t shard = next_++ % candidates_.size();
    if (!is_late(shard)) return shard;
  }
  return std::nullopt;
}

bool ShardChoice::are_all_late_since(Instant time) const {
  return std::ranges::all_of(candidates_,
                             [time](const Candidate& one) { return one.late_since && *one.late_since <= time; });
}

Task<void> ShardChoice::ask(std::size_t shard, std::shared_ptr<Offer> offer) {
  Candidate& candidate = candidates_[shard];
  ++candidate.offers;
  const auto take_there = [&offer, shard] { return take(*offer, shard); };
  co_await call(*candidate.shard, take_there);
  --candidate.offers;
  candidate.late_since.reset();
  if (offer->waiting != nullptr) offer->waiting->wake();
}

Task<void> ShardChoice::take(Offer& offer, std::size_t shard) {
  if (!offer.is_taken.exchange(true)) offer.work(shard);
  co_return;
}

}  // namespace muir::server
