#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

namespace muir::server {

// Records which shard has done the work of a connection's recent requests.  The connection moves there if it is always
// the same one (server/net/connection_moves.h).  Requests that use no partition are not recorded.
// Pure; owner: the Session.
class ShardAffinity {
 public:
  // Records a request whose partitions, or whose fetch session, are on the data shard with this index.
  void note(std::size_t shard) {
    if (shard != shard_) streak_ = 0;
    shard_ = static_cast<std::uint16_t>(shard);
    if (streak_ < std::numeric_limits<std::uint32_t>::max()) ++streak_;
  }

  // Records a request with partitions on several shards.
  void note_several() { streak_ = 0; }

 private:
  friend class ConnectionMoves;

  std::uint32_t streak_ = 0;  // The number of consecutive requests for shard_.
  std::uint16_t shard_ = 0;
  std::uint16_t first_shard_ = 0;  // The shard that the connection was given to.  Valid after the first attempt.
  std::uint8_t attempts_ = 0;      // To move to the shard of the partitions.
};

}  // namespace muir::server
