#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/workloads/partition_history.h"

namespace muir::simulation {

// Repeats each batch with the same sequence until it is acknowledged.  It also sends duplicates of acknowledged
// batches, and batches that skip sequences.  Owner: one thread.
class IdempotentProducer {
 public:
  // `topic` outlives the producer.  `name` is the key of its records.
  IdempotentProducer(ClusterClient client, TopicHistory& topic, std::string name, wire::CompressionType codec);

  // Gets a new producer id.  Returns false after an error, as step() does.
  bool initialize();
  // Sends one request.
  bool step();
  // Repeats the last batch of each partition, and adds one.  Needs a healthy cluster.
  void finish();

  std::int64_t id() const { return id_; }
  ClusterClient& client() { return client_; }

 private:
  // The last batch for one partition.
  struct Stream {
    PartitionHistory* history = nullptr;
    std::int16_t epoch = 0;
    std::int32_t next_sequence = 0;
    std::vector<Record> records;
    OwnedBytes batch;
    bool is_pending = false;
    const Connection* acknowledged_by = nullptr;  // The last acknowledgement came from there.
  };

  void begin_batch(Stream& stream);
  bool send_batch(Stream& stream);
  bool skip_sequences(const Stream& stream);
  bool check_description(const Stream& stream);

  ClusterClient client_;
  std::string name_;
  wire::CompressionType codec_;
  ProduceOptions options_;
  std::int64_t id_ = -1;
  std::vector<Stream> streams_;
};

// Requests an id for an idempotent producer, once.
std::optional<std::int64_t> request_producer_id(ClusterClient& client);

}  // namespace muir::simulation
