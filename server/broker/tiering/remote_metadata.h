#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/client/topic_replay.h"
#include "server/broker/tiering/tiering_context.h"
#include "storage/tiering/remote_records.h"
#include "storage/tiering/remote_segments.h"

namespace muir::server {

// Reads and writes __remote_log_metadata, and keeps the segments of the partitions that it has read.  It reads only on
// demand, and logs its failures.  A file has a checkpoint of each partition, so a start skips expired segments.
// Owner: the Tiering, on the first shard.
class RemoteMetadata {
 public:
  RemoteMetadata(TieringContext& context, const NodeDialer& dialer);

  // Creates the topic if it does not exist.  Returns whether it is in the image.
  Task<bool> ensure_topic();

  // Reads all records about `key` that were committed before `since`.  Callers share a read.  Returns its success.
  Task<bool> catch_up(PartitionKey key, Instant since);
  // The same for a partition of the metadata topic.
  Task<bool> catch_up(PartitionId place, Instant since, Offset end_min = kNoOffset);

  // Returns null until the first catch_up() has succeeded.  The result is valid until the caller suspends.
  const storage::RemoteSegments* segments_of(const PartitionKey& key) const;
  // Returns null too if the segment is unknown.
  const storage::RemoteSegment* find(const PartitionKey& key, const Uuid& id) const;

  // The event time of these segments is when this broker read their last record, on a clock that does not jump.
  // Returns the newest such time that is at least TieringSettings::late_write_time() ago.
  std::int64_t settled_ms() const;

  // Moves segments to `state`, and reads the records back.  After a failure they may still be committed.
  Task<bool> write(storage::RemotePartition partition, std::vector<storage::RemoteSegment> segments,
                   storage::RemoteState state);

  // Called by the leader of `place` after a catch_up(), one call at a time.  If most records are of deleted segments,
  // it writes those of the others again.  A later call deletes what lies before them.  Failures are repeated when the
  // partition has grown.
  Task<void> trim(PartitionId place);

  // Returns the partition of the metadata topic that has the records about `key`, or null.
  const PartitionRegistration* registration_of(const PartitionKey& key) const {
    const auto place = place_of(key);
    return place ? topic()->partition(*place) : nullptr;
  }
  // Returns the partitions of the metadata topic that this broker leads.
  std::vector<PartitionId> led_here() const;
  // Returns the partitions with segments in one of them whose topic is not in the image.
  std::vector<storage::RemotePartition> without_topic(PartitionId metadata_partition) const;

  // Returns the newest finished segment of some partitions.  Fails if there is none, and a part cannot be read.
  Task<std::optional<std::vector<storage::RemoteRecord>>> some_newest_segments();

  // Fails the requests to other brokers, also later ones.
  void close();

 private:
  struct Entry {
    std::string topic;
    storage::RemoteSegments segments;
  };

  // The records from `start` on describe all segments.
  struct Rewrite {
    Offset start;
    Instant ended_at;
  };

  // The content of one partition of the metadata topic.
  struct Table final : ReplayTable {
    Table(RemoteMetadata& metadata, PartitionId place);
    CallResult<> apply(std::string_view key, std::optional<ByteView> value) override;
    void reset() override;

    RemoteMetadata& owner;
    TopicReplay replay;
    std::map<PartitionKey, Entry> entries;
    storage::AppendQueue reads;
    std::optional<Instant> last_success_began;
    std::optional<Instant> last_failure_ended;
    bool has_tried_checkpoint = false;
    std::int64_t records_until_checkpoint = 0;
    std::string last_value;
    std::optional<Rewrite> rewrite;
    Offset next_count_at{0};  // The end at which trim() counts the segments again.
  };

  Task<CallResult<>> load_checkpoint(Table& table);
  Task<void> store_checkpoint(Table& table);
  Task<bool> rewrite(Table& table, PartitionKey key);
  void note_failure(const CallError& error, const InternalClient* used);
  const TopicImage* topic() const;
  std::optional<PartitionId> place_of(const PartitionKey& key) const;
  const Table* loaded_table(PartitionId place) const;
  void warn(std::string_view event, PartitionId metadata_partition, std::string_view error);

  TieringContext& context_;
  InternalClient as_broker_;
  InternalClient as_manager_;  // On remote.log.metadata.manager.listener.name.
  InternalClient* client_ = &as_broker_;
  const std::shared_ptr<storage::ObjectStore> files_;
  Pool pool_{1};
  std::map<PartitionId, Table> tables_;
  const storage::RemoteSegments no_segments_;
};

}  // namespace muir::server
