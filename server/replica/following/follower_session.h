#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "server/replica/partitions/partition.h"
#include "wire/schema/fetch_request.h"

namespace muir::server {

// The follower's side of a fetch session (KIP-227).  The leader remembers what was requested last, so that each request
// carries only changes.
// Pure; owned by a LeaderFetcher.
class FollowerSession {
 public:
  struct Wanted {
    FollowPosition position;
    StoredTopic topic;
  };

  // Adds a partition to the next requests, or changes its position.
  void want(const PartitionKey& key, const Wanted& wanted);
  // Removes a partition from the next requests, if they have it.
  void drop(const PartitionKey& key);
  std::size_t size() const { return wanted_.size(); }

  // Adds the session and the partitions to a request.  In an open session this costs only what has changed.
  void write(std::int32_t partition_bytes_max, wire::FetchRequest& request);

  // The leader has responded.  `session_id` is 0 if it has no session for this follower.
  void accepted(std::int32_t session_id);

  // The response has records of this partition.
  void got_records(const PartitionKey& key);

  // The next request opens a new session.
  void reset();

  // Returns the position that the last request had for a partition, or null if it had none.
  const FollowPosition* sent(const PartitionKey& key) const;

 private:
  void write_all(std::int32_t bytes_max, wire::FetchRequest& request);

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;  // 0: open a session.
  std::map<PartitionKey, Wanted> wanted_;
  std::map<PartitionKey, FollowPosition> sent_;
  std::set<PartitionKey> changed_;                    // For all others, `wanted_` and `sent_` agree.
  bool is_full_ = false;                              // The last request named all partitions.
  std::map<PartitionKey, std::uint64_t> last_turns_;  // When each got records for such a request, counted by `turns_`.
  std::uint64_t turns_ = 0;
};

}  // namespace muir::server
