#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/runtime/shard.h"

namespace muir::server {

// Gives each new connection to one of the data shards, in turn.  A shard that does not take it in time, because it
// waits for a disk, is left out until it responds.
// Owner: the NetServer, on the shard that accepts connections.
class ShardChoice {
 public:
  // How long a shard has before the next one is asked too.
  static constexpr std::chrono::milliseconds kPatience{250};

  // `wait_max`: how long all shards may be late before run() fails.
  ShardChoice(const std::vector<Shard*>& shards, std::chrono::milliseconds wait_max);

  // Runs `work` on one shard, with the index of that shard.  It may still be running when this returns, so it owns what
  // it uses.  Returns false if no shard has taken it; then none will.
  using Work = std::function<void(std::size_t shard)>;
  Task<bool> run(Work work);

  bool is_late(std::size_t shard) const { return candidates_[shard].late_since.has_value(); }

  // Returns when all shards have responded.
  Task<void> close() { return asking_.close(); }

 private:
  struct Offer;
  struct Candidate {
    Shard* shard = nullptr;
    std::size_t offers = 0;  // Without a response.
    std::optional<Instant> late_since;
  };

  std::optional<std::size_t> next_responsive();
  bool are_all_late_since(Instant time) const;
  Task<void> ask(std::size_t shard, std::shared_ptr<Offer> offer);
  static Task<void> take(Offer& offer, std::size_t shard);

  const std::chrono::milliseconds wait_max_;
  std::vector<Candidate> candidates_;
  std::size_t next_ = 0;
  TaskGroup asking_;
};

}  // namespace muir::server
