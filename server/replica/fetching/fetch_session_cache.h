#pragma once

#include <atomic>
#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "server/replica/fetching/fetch_session.h"
#include "wire/base/clock.h"

namespace muir::server {

// A session unused for this long may be evicted by anyone, and one younger than this by nobody of its own kind.
inline constexpr std::chrono::minutes kFetchSessionEvictionMin{2};

// The fetch sessions of one shard.  The ids of shard k of n are those of the k-th n-th of the positive int32, so that
// an id tells its owner, as Apache Kafka's do.
//
// The consumers of all shards share the slots, and each shard can always use its equal part of them.  Followers have as
// many slots of their own on each shard, because each shard of each other broker needs a session.
//
// A new session takes a free slot, or that of one of its kind on this shard which is worth less: unused for
// kFetchSessionEvictionMin, or not new and with fewer partitions (KIP-227).
// Each tenant has its own sessions, and so have the clients without one, whose tenant has an empty name.  A session
// with more partitions evicts only those of its own tenant.  A tenant with fewer sessions than another one evicts one
// of those, so that tenants who compete end with equal shares.
// Owner: its shard.
class FetchSessionCache {
 public:
  using SharedCount = std::shared_ptr<std::atomic<std::size_t>>;

  // `slots`: max.incremental.fetch.session.cache.slots.  `all_consumers` counts the sessions of consumers on all
  // shards.
  FetchSessionCache(std::size_t slots, std::uint32_t shard, std::uint32_t shards, std::uint64_t seed,
                    SharedCount all_consumers = std::make_shared<std::atomic<std::size_t>>(0));

  static std::uint32_t shard_of(FetchSessionId id, std::uint32_t shards);

  // The pointers stay good until the session is removed; nothing if the tenant has no such session.
  std::shared_ptr<FetchSession> find(FetchSessionId id, std::string_view tenant = {}) const;

  // A session for `partitions` partitions, which the caller fills before it calls touch(); nothing if there is no room.
  std::shared_ptr<FetchSession> create(bool privileged, bool uses_topic_ids, std::size_t partitions, Instant now,
                                       std::string_view tenant = {});
  // It was used now, and may have changed its size.
  void touch(FetchSession& session, Instant now);
  void remove(FetchSessionId id);
  // Removes the sessions of the tenant's consumers that have been unused for kFetchSessionEvictionMin.
  void remove_unused_of(std::string_view tenant, Instant now);

  std::size_t size() const { return sessions_.size(); }
  std::size_t partitions() const { return partitions_; }  // Of all sessions, for metrics.
  std::uint64_t evictions() const { return evictions_; }

 private:
  struct Worth {
    bool privileged;
    std::size_t size;
    FetchSessionId id;
    auto operator<=>(const Worth&) const = default;
  };
  struct LastUsed {
    Instant time;
    FetchSessionId id;
    auto operator<=>(const LastUsed&) const = default;
  };
  struct Holder {
    std::size_t sessions = 0;
    std::size_t of_consumers = 0;
    std::set<Worth> evictable;  // The sessions that a consumer of the same tenant may evict.
  };
  using Holders = std::map<std::string, Holder, std::less<>>;  // By tenant.  Each has a session.
  struct Slot {
    std::shared_ptr<FetchSession> session;
    Holders::iterator holder;
    Instant last_used{};
    std::size_t counted = 0;  // Its size when it was last touched.
  };

  bool has_free_slot(bool privileged) const;
  std::set<LastUsed>& by_last_use(bool privileged) { return privileged ? followers_by_use_ : consumers_by_use_; }
  FetchSessionId victim_for(const Worth& wanted, std::string_view tenant, Instant now) const;
  FetchSessionId least_used_of(const Holder& holder) const;
  void forget(const Slot& slot);
  FetchSessionId unused_id();

  const std::size_t slots_;
  const std::size_t own_slots_;  // Consumers get these even if other shards have taken all.
  const SharedCount all_consumers_;
  std::mt19937_64 random_;
  std::uniform_int_distribution<FetchSessionId> ids_;
  std::unordered_map<FetchSessionId, Slot> sessions_;
  std::set<LastUsed> consumers_by_use_;
  std::set<LastUsed> followers_by_use_;
  Holders holders_;
  std::set<Worth> evictable_followers_;
  std::size_t partitions_ = 0;
  std::uint64_t evictions_ = 0;
};

}  // namespace muir::server
