#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/tiering/tiering_context.h"
#include "server/replica/partitions/internal_consumer.h"
#include "server/replica/partitions/internal_producer.h"
#include "storage/tiering/remote_segments.h"

namespace muir::server {

// Reads and writes __remote_log_metadata, and keeps the segments of the partitions that it has read.  It reads only on
// demand, and logs its failures.
// Owner: the Tiering, on the first shard.
class RemoteMetadata {
 public:
  RemoteMetadata(TieringContext& context, const NodeDialer& dialer);

  // Creates the topic if it does not exist.  Returns whether it is in the image.
  Task<bool> ensure_topic();

  // Reads all records about `key` that were committed before `since`.  Callers share a read.  Returns its success.
  Task<bool> catch_up(PartitionKey key, Instant since);
  Task<bool> catch_up(PartitionId metadata_partition, Instant since);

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

  // Returns the partitions of the metadata topic that this broker leads.
  std::vector<PartitionId> led_here() const;
  // Returns the partitions with segments in one of them whose topic is not in the image.
  std::vector<storage::RemotePartition> without_topic(PartitionId metadata_partition) const;

  // Fails the requests to other brokers, also later ones.
  void close();

 private:
  using Outcome = InternalConsumer::Outcome<void>;

  struct Entry {
    std::string topic;
    storage::RemoteSegments segments;
  };

  // The content of one partition of the metadata topic.
  struct Table {
    PartitionKey source;
    std::map<PartitionKey, Entry> entries;
    Offset next_offset = kNoOffset;
    bool is_loaded = false;
    storage::AppendQueue reads;
    std::optional<Instant> last_success_began;
    std::optional<Instant> last_failure_ended;
  };

  const TopicImage* topic() const;
  std::optional<PartitionKey> place_of(const PartitionKey& key) const;
  std::optional<InternalConsumer::Source> source_of(const PartitionKey& place) const;
  Task<bool> read_up_to(PartitionKey place, Instant since, Offset end_min);
  Task<InternalConsumer::Outcome<Offset>> list_offset(PartitionKey place, std::int64_t timestamp);
  Task<Outcome> read_new_records(Table& table, Offset end_min);
  Task<Result<void>> apply(Table& table, ByteView batches);
  void apply_record(Table& table, ByteView value);
  void warn(std::string_view event, PartitionId metadata_partition, std::string_view error);

  TieringContext& context_;
  InternalConsumer consumer_;
  InternalProducer producer_;
  std::map<PartitionKey, Table> tables_;  // The key has the id of the topic, which may be created again.
  const storage::RemoteSegments no_segments_;
};

}  // namespace muir::server
