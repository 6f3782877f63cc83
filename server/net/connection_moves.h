#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/request/shard_affinity.h"
#include "server/runtime/shard.h"

namespace muir::server {

// Decides when a connection moves to the shard of its partitions, and when it moves back (ADR 124).
// Owner: the NetServer.  Used on all data shards.
class ConnectionMoves {
 public:
  // A connection moves after so many consecutive requests for one other shard.  The number doubles with each attempt,
  // so n requests cause at most log2(n) moves there, and as many back.
  static constexpr std::uint64_t kStreakMin = 16;

  // A shard takes connections while its load is below kSpareLoadPercent.  From kFullLoadPercent on it returns one in
  // each LoopLoad::kWindow, so that other shards do the network I/O of a hot partition.
  static constexpr int kSpareLoadPercent = 50;
  static constexpr int kFullLoadPercent = 90;

  // Each shard has an equal part of the memory limits.  So a shard takes connections from another only until it has
  // twice as many, and this number more.
  static constexpr std::size_t kExtraConnectionsMax = 16;

  explicit ConnectionMoves(const std::vector<Shard*>& shards);

  // Returns the index of the shard that a connection of the calling data shard should move to now.
  std::optional<std::size_t> choose(ShardAffinity& affinity);

  // Tells how many connections the calling shard has.
  void set_connections(std::size_t count);

  // Each move is between a begin() that returns true and an end().
  bool begin();
  void end() { --in_progress_; }

  // Makes begin() return false until reopen(), and waits until every connection is on a shard.
  Task<void> close();
  void reopen() { is_closed_ = false; }

 private:
  struct alignas(64) Part {
    Shard* shard = nullptr;
    std::atomic<std::size_t> connections{0};
    Instant next_return_at{};  // Used only on the shard.
  };

  bool returns_one(Part& here, const Part& first);

  std::vector<Part> parts_;
  std::atomic<std::size_t> in_progress_{0};
  std::atomic<bool> is_closed_{false};
};

}  // namespace muir::server
