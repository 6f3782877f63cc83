#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "server/cli/bench/lane.h"
#include "server/cli/bench/target_topic.h"
#include "server/transport/api_version_table.h"
#include "wire/codec/writer.h"
#include "wire/record/batch_builder.h"

namespace muir::compat {

inline constexpr std::size_t kPartitions = 3;

// The value of each record begins with two big-endian int32: the index of its producer, and the number of its
// transaction, from 0.
inline constexpr std::size_t kValueBytes = 100;
inline constexpr std::size_t kTransactionNumberAt = 4;

// One producer that commits one transaction after another, with the requests that the Java client sends under
// transaction version 2 (KIP-890): a Produce with one record for each partition, then EndTxn.  It has one request in
// flight.  The response that commits has the latency of the transaction; all others have none.
// Owner: a LoadConnection.
class TransactionLane final : public server::Lane {
 public:
  static constexpr std::int16_t kProduceVersionMin = 12;
  static constexpr std::int16_t kEndTxnVersionMin = 5;

  // `topic` outlives the lane.
  TransactionLane(std::int32_t index, std::string transactional_id, server::ProducerIdentity producer,
                  const server::TargetTopic& topic, const server::ApiVersionTable& versions);

  wire::ApiKey api_key() const override { return unwritten_.empty() ? wire::ApiKey::END_TXN : wire::ApiKey::PRODUCE; }
  std::int16_t version() const override { return unwritten_.empty() ? end_txn_version_ : produce_version_; }

  // Returns nothing before retry_at().
  ByteView next_request(std::int32_t correlation_id) override;
  server::ClientResult<server::LaneProgress> take_response(ByteView body) override;
  void begin_drain() override { is_draining_ = true; }

  // Returns when the back-off after CONCURRENT_TRANSACTIONS ends, or Instant::max() if there is none.
  Instant retry_at() const { return retry_at_.value_or(Instant::max()); }
  bool is_in_transaction() const { return began_at_.has_value(); }
  std::int32_t commits() const { return commits_; }
  std::int64_t retries() const { return retries_; }

 private:
  void begin_transaction();
  void encode_produce();
  void encode_end_txn();
  server::ClientResult<server::LaneProgress> take_produce_response(ByteView body);
  server::ClientResult<server::LaneProgress> take_end_txn_response(ByteView body);
  void back_off(std::chrono::nanoseconds time);
  std::chrono::nanoseconds next_produce_backoff();

  const std::string transactional_id_;
  const server::TargetTopic& topic_;
  const std::int16_t produce_version_;
  const std::int16_t end_txn_version_;
  server::ProducerIdentity producer_;
  OwnedBytes value_;
  wire::BatchBuilder builder_{{}};
  OwnedBytes batch_;                     // The same for each partition: sequences begin at 0 in each epoch.
  std::vector<std::int32_t> unwritten_;  // The partitions that have not acknowledged the batch.
  wire::Writer writer_;
  std::minstd_rand jitter_;
  std::optional<Instant> began_at_;
  std::optional<Instant> retry_at_;
  std::chrono::milliseconds produce_backoff_{0};
  std::int32_t commits_ = 0;
  std::int64_t retries_ = 0;
  bool is_draining_ = false;
};

}  // namespace muir::compat
