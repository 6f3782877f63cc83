#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "server/client/records/topic_client.h"
#include "wire/record/batch_builder.h"

namespace muir::server {

// Sends records to a topic.  It is an idempotent producer (KIP-98) if the cluster allows one, so that a retry does not
// duplicate records.  The records of a partition with a retriable error wait in memory, and the other partitions are
// served meanwhile.  Blocking; one thread.
class RecordSender {
 public:
  static constexpr std::size_t kQueuedBytesMax = std::size_t{64} << 20;  // add() blocks while more than this waits.
  static constexpr std::chrono::milliseconds kBackoff{100};              // The pause between calls of send() that fail.

  // The hash of a key: that of the Java producer, or the default of librdkafka.
  enum class Partitioner : std::uint8_t { murmur2, crc32, ignore_keys };

  struct Options {
    wire::Compression compression;
    std::optional<std::int32_t> partition;  // If absent: by the key, or round-robin without a key.
    bool is_idempotent = true;
    std::int16_t acks = -1;  // -1 or 1.  Idempotence needs -1.
    Partitioner partitioner = Partitioner::murmur2;
    std::uint32_t first_turn = 0;                         // Selects the partition at which the round-robin begins.
    std::chrono::milliseconds delivery_timeout{120'000};  // Limits the retries for a partition.
  };

  struct Position {
    std::int32_t partition = -1;
    std::int64_t offset = -1;  // Also -1 for a batch that the broker recognised as a duplicate.
  };

  static ClientResult<RecordSender> create(TopicClient topic, Options options);

  // Adds a record to the batch of its partition; sends all batches when one of them is full.
  ClientResult<> add(const wire::NewRecord& record, std::optional<std::int32_t> partition = std::nullopt);

  // Sends the added records of all partitions that accept them now.  To be called again while has_unsent().
  ClientResult<> send();
  bool has_unsent() const { return acknowledged_ < added_; }

  // Sends the added records and blocks until all are acknowledged.
  ClientResult<> flush();

  const TopicClient& topic() const { return topic_; }
  std::uint64_t acknowledged() const { return acknowledged_; }  // The number of records.
  Position last_batch() const { return last_batch_; }           // Where the last acknowledged batch begins.

 private:
  struct Batch {
    OwnedBytes bytes;
    std::int32_t record_count = 0;
  };
  struct Partition {
    wire::BatchBuilder builder;
    std::int32_t next_sequence = 0;
    std::deque<Batch> queue = {};  // Only the first one is in flight.
  };

  RecordSender(TopicClient topic, Options options)
      : topic_(std::move(topic)), options_(options), turn_(options.first_turn) {}

  ClientResult<> become_idempotent();
  std::int32_t healthy_partition();
  std::int32_t choose_partition(const wire::NewRecord& record);
  wire::BatchOptions batch_options(std::int32_t base_sequence) const;
  Partition& open(std::int32_t partition);
  ClientResult<> close_batch(Partition& partition);
  ClientResult<> send_until(std::size_t queued_bytes_max);
  ClientResult<> send_first_batches();
  ClientResult<> send_to(const std::string& leader, const std::vector<std::int32_t>& partitions);
  void acknowledge(Position position);
  bool split_first_batch(Partition& partition);

  TopicClient topic_;
  Options options_;
  ProducerId producer_id_ = kNoProducerId;
  std::int16_t producer_epoch_ = wire::kNoProducerEpoch;
  std::map<std::int32_t, Partition> partitions_;
  std::uint32_t turn_;  // For records without a key.
  std::size_t queued_bytes_ = 0;
  std::size_t batch_bytes_max_ = 512 << 10;  // Below the default max.message.bytes.  Shrinks with each split.
  std::uint64_t added_ = 0;
  std::uint64_t splits_ = 0;
  std::uint64_t acknowledged_ = 0;
  Position last_batch_;
};

}  // namespace muir::server
