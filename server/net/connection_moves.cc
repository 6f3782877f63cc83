#include "server/net/connection_moves.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kMovesPollInterval{1};

}  // namespace

ConnectionMoves::ConnectionMoves(const std::vector<Shard*>& shards) : parts_(shards.size()) {
  for (std::size_t i = 0; i < shards.size(); ++i) parts_[i].shard = shards[i];
}

std::optional<std::size_t> ConnectionMoves::choose(ShardAffinity& affinity) {
  const std::size_t here = Shard::current()->id().value;
  const bool has_moved = affinity.attempts_ > 0 && affinity.first_shard_ != here;
  if (has_moved && returns_one(parts_[here], parts_[affinity.first_shard_])) {
    affinity.streak_ = 0;
    return affinity.first_shard_;
  }
  // The streak has 32 bits, which ends the doubling.
  if (affinity.shard_ == here || affinity.streak_ < kStreakMin << affinity.attempts_) return std::nullopt;
  affinity.streak_ = 0;
  const Part& there = parts_[affinity.shard_];
  const bool has_room = there.connections < 2 * parts_[here].connections + kExtraConnectionsMax;
  if (!has_room || there.shard->load_percent() >= kSpareLoadPercent) return std::nullopt;
  if (affinity.attempts_++ == 0) affinity.first_shard_ = static_cast<std::uint16_t>(here);
  return affinity.shard_;
}

bool ConnectionMoves::returns_one(Part& here, const Part& first) {
  if (here.shard->load_percent() < kFullLoadPercent) return false;
  const Instant now = here.shard->clock().now();
  if (now < here.next_return_at || first.shard->load_percent() >= kSpareLoadPercent) return false;
  here.next_return_at = now + LoopLoad::kWindow;
  return true;
}

void ConnectionMoves::set_connections(std::size_t count) {
  const std::size_t here = Shard::current()->id().value;
  if (here < parts_.size()) parts_[here].connections = count;  // The listener shard has no part.
}

// Either this sees is_closed_, or close() sees in_progress_.
bool ConnectionMoves::begin() {
  ++in_progress_;
  if (!is_closed_) return true;
  end();
  return false;
}

Task<void> ConnectionMoves::close() {
  is_closed_ = true;
  while (in_progress_ > 0) co_await sleep_until(Shard::current()->clock().now() + kMovesPollInterval);
}

}  // namespace muir::server
