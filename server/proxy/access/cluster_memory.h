#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "wire/base/clock.h"
#include "wire/base/uuid.h"

namespace muir::server {

struct TenantLimits;

// Maps topic ids to stored names.  An id never gets another name, so an entry is never wrong.
using TopicNames = std::unordered_map<Uuid, std::string>;

// Maps stored topic names to their numbers of partitions.
using PartitionCounts = std::map<std::string_view, std::int64_t>;

// The transactional ids of producer ids that the upstream cluster has confirmed.  A producer id never moves to another
// transactional id.  Used from every shard.
class ProducerOwners {
 public:
  static constexpr std::size_t kBytesMax = 8 << 20;  // Beyond it all entries are removed.

  void add(std::int64_t producer_id, std::string_view transactional_id);
  bool contains(std::int64_t producer_id, std::string_view transactional_id) const;

 private:
  mutable std::mutex mutex_;
  std::unordered_map<std::int64_t, std::string> owners_;
  std::size_t bytes_ = 0;
};

// A topic that a request creates or extends.
struct WantedTopic {
  std::string_view name;
  std::int64_t partitions = 0;  // In total.
  std::string refusal{};        // Set by reserve(), for the client.  Empty: the topic is reserved.
};

// The topics that tenants are creating or extending.  They count towards the limits before the cluster's metadata shows
// them, so that concurrent requests cannot exceed a limit.  Used from every shard.
class TopicReservations {
 public:
  static constexpr std::chrono::seconds kLifetime{60};
  static constexpr std::size_t kPerTenantMax = 20'000;

  // Reserves each of `wanted` that fits into the limits.  `counts` has the existing topics whose names have `prefix`.
  void reserve(std::string_view prefix, const TenantLimits& limits, PartitionCounts counts,
               std::span<WantedTopic> wanted, Instant now);

  // Undoes one reservation, after the cluster has refused it.
  void release(const WantedTopic& topic);

  // Removes all reservations of a topic that was deleted.
  void remove(std::string_view topic);

 private:
  struct Reservation {
    std::size_t requests = 0;
    Instant expires{};
  };

  std::mutex mutex_;
  std::map<std::pair<std::string, std::int64_t>, Reservation> reservations_;  // By name and number of partitions.
};

// The facts about one upstream cluster that the checks keep between requests.  Used from every shard.
class ClusterMemory {
 public:
  static constexpr std::size_t kTopicNamesMax = 100'000;

  explicit ClusterMemory(std::size_t shards) : topic_names_(shards) {}

  // Returns the table of the current shard.  A full table is replaced, and stays valid for the requests that hold it.
  std::shared_ptr<TopicNames> topic_names();

  ProducerOwners& producers() { return producers_; }
  TopicReservations& reservations() { return reservations_; }

 private:
  std::vector<std::shared_ptr<TopicNames>> topic_names_;
  ProducerOwners producers_;
  TopicReservations reservations_;
};

}  // namespace muir::server
