#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/client/records/topic_client.h"
#include "wire/record/batch_builder.h"

namespace muir::server {

// Sends records to a topic and waits for all in-sync replicas.  It is an idempotent producer (KIP-98) if the cluster
// allows one, so that a retry does not duplicate records.  Blocking; one thread.
class RecordSender {
 public:
  struct Options {
    wire::Compression compression;
    std::optional<std::int32_t> partition;  // If absent: by the key, or round-robin without a key.
    bool is_idempotent = true;
  };

  struct Position {
    std::int32_t partition = -1;
    std::int64_t offset = -1;  // Also -1 for a batch that the broker recognised as a duplicate.
  };

  static ClientResult<RecordSender> create(TopicClient topic, Options options);

  // Adds a record to the batch of its partition; sends all batches when one of them is full.
  ClientResult<> add(const wire::NewRecord& record);

  // Sends the added records and blocks until they are acknowledged.  Retries retriable errors for up to kDeliveryMax.
  ClientResult<> flush();

  std::uint64_t acknowledged() const { return acknowledged_; }  // The number of records.
  Position last_batch() const { return last_batch_; }           // Where the last acknowledged batch begins.

 private:
  struct Partition {
    wire::BatchBuilder builder;
    std::int32_t next_sequence = 0;
    OwnedBytes unacknowledged = {};  // A built batch.
  };

  RecordSender(TopicClient topic, Options options) : topic_(std::move(topic)), options_(options) {}

  ClientResult<> become_idempotent();
  std::int32_t choose_partition(const wire::NewRecord& record);
  wire::BatchOptions batch_options(std::int32_t base_sequence) const;
  Partition& open(std::int32_t partition);
  ClientResult<> build_batches();

  // Returns whether all records were acknowledged; if not, some must be sent again.
  ClientResult<bool> send_all();
  ClientResult<bool> send_to(const std::string& leader);
  void acknowledge(Partition& partition);

  TopicClient topic_;
  Options options_;
  ProducerId producer_id_ = kNoProducerId;
  std::int16_t producer_epoch_ = wire::kNoProducerEpoch;
  std::map<std::int32_t, Partition> partitions_;
  std::int32_t next_partition_ = 0;  // For records without a key.
  std::uint64_t acknowledged_ = 0;
  Position last_batch_;
};

}  // namespace muir::server
