#include "server/replica/fetching/fetch_session_cache.h"

#include <algorithm>
#include <limits>

#include "wire/base/check.h"

namespace muir::server {
namespace {

FetchSessionId ids_per_shard(std::uint32_t shards) {
  return std::numeric_limits<FetchSessionId>::max() / static_cast<FetchSessionId>(shards);
}

}  // namespace

FetchSessionCache::FetchSessionCache(std::size_t slots, std::uint32_t shard, std::uint32_t shards, std::uint64_t seed,
                                     SharedCount all_consumers)
    : slots_(slots),
      own_slots_(std::min(slots, std::max<std::size_t>(1, slots / shards))),
      all_consumers_(std::move(all_consumers)),
      random_(seed) {
  CHECK(shard < shards);
  const FetchSessionId range = ids_per_shard(shards);
  const FetchSessionId first = static_cast<FetchSessionId>(shard) * range;
  ids_ = std::uniform_int_distribution<FetchSessionId>(std::max(1, first), first + range - 1);
}

std::uint32_t FetchSessionCache::shard_of(FetchSessionId id, std::uint32_t shards) {
  if (id < 0) return 0;  // Not an id that was ever given out: any shard will not find it.
  return std::min(static_cast<std::uint32_t>(id / ids_per_shard(shards)), shards - 1);
}

std::shared_ptr<FetchSession> FetchSessionCache::find(FetchSessionId id, std::string_view tenant) const {
  const auto found = sessions_.find(id);
  return found == sessions_.end() || found->second.holder->first != tenant ? nullptr : found->second.session;
}

std::shared_ptr<FetchSession> FetchSessionCache::create(bool privileged, bool uses_topic_ids, std::size_t partitions,
                                                        Instant now, std::string_view tenant) {
  // Followers seldom fill their slots, so the sessions that they have abandoned are removed earlier.
  if (privileged && !followers_by_use_.empty() && now - followers_by_use_.begin()->time > kFetchSessionEvictionMin)
    remove(followers_by_use_.begin()->id);
  if (!has_free_slot(privileged)) {
    const FetchSessionId victim = victim_for({privileged, partitions, 0}, tenant, now);
    if (victim == kNoFetchSession) return nullptr;
    remove(victim);
    ++evictions_;
  }
  const auto holder = holders_.try_emplace(std::string(tenant)).first;
  ++holder->second.sessions;
  if (!privileged) {
    ++holder->second.of_consumers;
    ++*all_consumers_;
  }
  const FetchSessionId id = unused_id();
  auto session = std::make_shared<FetchSession>(id, privileged, uses_topic_ids, now);
  sessions_.emplace(id, Slot{session, holder, now, 0});
  touch(*session, now);
  return session;
}

void FetchSessionCache::touch(FetchSession& session, Instant now) {
  const auto found = sessions_.find(session.id());
  if (found == sessions_.end()) return;
  Slot& slot = found->second;
  forget(slot);
  slot.last_used = now;
  slot.counted = session.size();
  partitions_ += slot.counted;
  by_last_use(session.privileged()).insert({now, session.id()});

  const Worth worth{session.privileged(), slot.counted, session.id()};
  const bool settled = now - session.created() > kFetchSessionEvictionMin;
  if (settled) (session.privileged() ? evictable_followers_ : slot.holder->second.evictable).insert(worth);
}

void FetchSessionCache::remove(FetchSessionId id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  const Slot& slot = found->second;
  forget(slot);
  if (!slot.session->privileged()) {
    --slot.holder->second.of_consumers;
    --*all_consumers_;
  }
  if (--slot.holder->second.sessions == 0) holders_.erase(slot.holder);
  sessions_.erase(found);
}

void FetchSessionCache::remove_unused_of(std::string_view tenant, Instant now) {
  auto next = consumers_by_use_.begin();
  while (next != consumers_by_use_.end() && now - next->time > kFetchSessionEvictionMin) {
    const FetchSessionId id = (next++)->id;
    if (sessions_.at(id).holder->first == tenant) remove(id);
  }
}

bool FetchSessionCache::has_free_slot(bool privileged) const {
  if (privileged) return followers_by_use_.size() < slots_;
  return consumers_by_use_.size() < own_slots_ || all_consumers_->load() < slots_;
}

// Returns the session that has to make room for a new one, or kNoFetchSession.
FetchSessionId FetchSessionCache::victim_for(const Worth& wanted, std::string_view tenant, Instant now) const {
  const auto worth_less = [&wanted](const std::set<Worth>& evictable) {
    return evictable.empty() || wanted < *evictable.begin() ? kNoFetchSession : evictable.begin()->id;
  };
  if (wanted.privileged) return worth_less(evictable_followers_);
  if (consumers_by_use_.empty()) return kNoFetchSession;
  const LastUsed oldest = *consumers_by_use_.begin();
  if (now - oldest.time > kFetchSessionEvictionMin) return oldest.id;
  const auto own = holders_.find(tenant);
  const Holder& largest =
      std::ranges::max_element(holders_, {}, [](const auto& item) { return item.second.of_consumers; })->second;
  // With a difference of one, the two tenants would evict each other in turns.
  if (largest.of_consumers > (own == holders_.end() ? 0 : own->second.of_consumers) + 1) return least_used_of(largest);
  return own == holders_.end() ? kNoFetchSession : worth_less(own->second.evictable);
}

// Returns the session of one of the holder's consumers that has been unused for longest.
FetchSessionId FetchSessionCache::least_used_of(const Holder& holder) const {
  const auto is_held = [&](const LastUsed& used) { return &sessions_.at(used.id).holder->second == &holder; };
  return std::ranges::find_if(consumers_by_use_, is_held)->id;
}

void FetchSessionCache::forget(const Slot& slot) {
  const Worth worth{slot.session->privileged(), slot.counted, slot.session->id()};
  by_last_use(slot.session->privileged()).erase({slot.last_used, slot.session->id()});
  slot.holder->second.evictable.erase(worth);
  evictable_followers_.erase(worth);
  partitions_ -= slot.counted;
}

FetchSessionId FetchSessionCache::unused_id() {
  for (;;) {
    const FetchSessionId id = ids_(random_);
    if (!sessions_.contains(id)) return id;
  }
}

}  // namespace muir::server
