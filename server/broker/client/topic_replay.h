#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include "server/broker/client/cluster_client.h"

namespace muir::server {

// The state that the records of a system topic describe.
class ReplayTable {
 public:
  virtual ~ReplayTable() = default;

  // A tombstone has no value.  After a failure some records are applied again.
  virtual CallResult<> apply(std::string_view key, std::optional<ByteView> value) = 0;
  virtual void reset() = 0;
};

// Keeps a table up to date with one partition of a system topic.  It resets the table and begins at the log start if
// the topic was created again, has lost records, or may have lost tombstones.  Owner: that of the table.
class TopicReplay {
 public:
  struct Settings {
    // After so long without a complete read, compaction may have removed tombstones that the table has not seen.
    Instant::duration absence_max = Instant::duration::max();
    Instant::duration timeout = Instant::duration::max();  // Limits one catch_up().
    // The high watermark of a new leader can be too low.  With this, the table is not loaded from such a leader.
    bool needs_true_end = false;
    bool yields_when_loaded = true;  // Otherwise no other task sees a part of a batch in the loaded table.
  };

  // `clock` and `table` outlive this object.
  TopicReplay(const Clock& clock, ReplayTable& table, NamedPartition partition, const Settings& settings)
      : clock_(clock), table_(table), partition_(std::move(partition)), settings_(settings) {}

  // Applies the committed records, and fails unless they reach `end_min`.  Each fetch may take `wait` if there are
  // none.  One call at a time.
  Task<CallResult<>> catch_up(ClusterClient& client, Offset end_min, std::chrono::milliseconds wait);
  void restart();
  // The table already has the records of this topic below `end`.
  void resume(const Uuid& topic_id, Offset end) {
    topic_id_ = topic_id;
    end_ = end;
  }

  const NamedPartition& partition() const { return partition_; }
  Offset end() const { return end_; }  // The table has all records below it.
  // Returns whether a catch_up() of this topic has succeeded since the last reset.
  bool has_loaded(const Uuid& topic_id) const { return is_loaded_ && topic_id == topic_id_; }

 private:
  Task<CallResult<ClusterClient::Fetched>> fetch(ClusterClient& client, std::chrono::milliseconds wait);
  Task<CallResult<>> apply(ByteView batches);

  const Clock& clock_;
  ReplayTable& table_;
  const NamedPartition partition_;
  const Settings settings_;
  Uuid topic_id_;
  Offset end_{0};
  Instant read_at_{};
  bool is_loaded_ = false;
};

}  // namespace muir::server
