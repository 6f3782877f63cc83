#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "server/broker/links/state/state_cursor.h"
#include "server/broker/links/state/state_session.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// Reads one internal topic of the source into the table, as a consumer does.  Owner: the StateReader.
class StateTopicReader {
 public:
  StateTopicReader(StateSession& session, FollowedTopic topic)
      : session_(session), topic_(topic), name_(topic_name_of(topic)) {}

  // Reads up to the high watermarks, and at least up to `ends`.  The layout has the topic.  Returns false if the source
  // denies it.  A failure of one partition does not stop the others.
  Task<LinkResult<bool>> read(const SourceEnds& ends);

  // Called before the sections are removed.
  void reset() { cursors_.clear(); }

 private:
  struct LeaderFetch {
    NodeId leader = kNoNode;
    std::map<std::int32_t, std::int64_t> offsets;
    LinkResult<Received<wire::FetchResponse>> received;
  };

  void begin_pass(const SourceEnds& ends);
  std::vector<LeaderFetch> next_fetches();
  Task<LinkResult<>> send(LeaderFetch& fetch);
  Task<void> take_response(LeaderFetch& fetch);
  Task<LinkResult<>> take_partition(const wire::FetchResponse::PartitionData& data);
  Task<LinkResult<>> take_batches(StateCursor& cursor, std::vector<StateBatch>& batches);
  Task<LinkResult<>> restart_at_log_start(std::int32_t partition);
  Task<LinkResult<>> undo_aliases(StateBatch& batch);
  LinkError failure(std::int32_t partition, std::string_view reason) const;

  StateSession& session_;
  const FollowedTopic topic_;
  const std::string name_;
  std::deque<StateCursor> cursors_;  // By partition.
  std::vector<Instant> read_at_;     // By partition.
  std::int64_t salt_ = 0;
  std::map<std::string, std::int64_t> salts_;  // By prefix, for a link of all tenants.

  // These belong to one pass.
  std::map<std::int32_t, LinkError> failures_;
  bool is_denied_ = false;
  bool has_advanced_ = false;
  std::size_t restarts_ = 0;
};

}  // namespace muir::server
