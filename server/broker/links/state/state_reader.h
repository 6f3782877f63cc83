#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include "server/broker/links/state/state_session.h"
#include "server/broker/links/state/state_topic_reader.h"

namespace muir::server {

// Returns the hash of what decides which state a link copies.  It is not zero.
std::uint32_t state_scope_of(const LinkRecord& link);

// Brings the table up to date: from each internal topic of the source that can be read, and otherwise from
// descriptions.  Owner: the StateFollower, which runs one pass at a time.
class StateReader {
 public:
  StateReader(LinkContext& context, StateStore& store, const LinkRecord& link);

  // With `is_final` it also waits for the records that the source's replicas have not confirmed yet.
  Task<LinkResult<>> read(bool is_final);

  // Ends the pass without the source, and fails later ones.  The pass may end before this returns.
  void cancel();

  bool serves(const LinkRecord& link) const;
  // Returns the pause between two passes.
  std::chrono::milliseconds interval() const;

 private:
  Task<LinkResult<>> connect();
  Task<LinkResult<>> check_for_losses();
  Task<LinkResult<>> read_topic(FollowedTopic topic, const SourceEnds& ends);
  LinkResult<> check_readable() const;

  StateSession session_;
  std::array<StateTopicReader, kFollowedTopics.size()> topics_;
  std::string checked_leaders_;  // Empty after a failed pass.
};

}  // namespace muir::server
