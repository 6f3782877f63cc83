#include "server/handlers/steps/verification.h"

#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/fan_out.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/services.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// Markers take about this long, so a longer first pause would slow down every producer.
constexpr std::chrono::milliseconds kFirstPause{1};

Task<void> begin_one(Result<std::shared_ptr<Partition>> partition, TransactionalWrite& write,
                     const TransactionalProducer& who) {
  if (!partition) {
    write.error = to_wire(partition.error());
    co_return;
  }
  const ProducerId id = write.stored_id != kNoProducerId ? write.stored_id : who.producer.id;
  const auto checks =
      (*partition)
          ->appender()
          .begin_verification({id, who.producer.epoch, write.base_sequence, who.version == TransactionVersion::v2});
  write.error = checks ? ErrorCode::NONE : to_wire(checks.error());
  if (checks) write.checks = *checks;
}

TopicPartition partition_of(const TransactionalWrite& write) {
  return {std::string(write.topic), write.key.partition.value};
}

// Leaves in `writes` those about which the coordinator was asked.
Task<void> verify_once(BrokerServices& broker, const TransactionalProducer& who,
                       std::vector<TransactionalWrite*>& writes) {
  const auto begin = [&who](auto partition, TransactionalWrite& write) {
    return begin_one(std::move(partition), write, who);
  };
  co_await fan_out(broker.replicas, writes, begin);
  std::erase_if(writes, [](const TransactionalWrite* write) {
    return write->error != ErrorCode::NONE || write->checks.guard == storage::kNoGuard;
  });
  if (writes.empty()) co_return;
  PartitionSet partitions;
  for (const TransactionalWrite* const write : writes) partitions.insert(partition_of(*write));
  const PartitionErrors errors = co_await broker.transactions.ask_coordinator(who, partitions);
  for (TransactionalWrite* const write : writes) write->error = errors.at(partition_of(*write));
}

// Producers expect the errors of a partition here, not those of a coordinator.
ErrorCode as_write_error(const TransactionalWrite& write, bool knows_abortable) {
  ErrorCode error = write.error;
  // A link has interrupted the producer.  For records, Java clients can abort after either error, but Kafka Streams
  // survives only the first.  That one is fatal for librdkafka, which sends older versions.
  if (error == ErrorCode::UNKNOWN_PRODUCER_ID) {
    const bool has_records = write.topic != kOffsetsTopic.name;
    error = has_records && knows_abortable ? ErrorCode::INVALID_PRODUCER_EPOCH : ErrorCode::TRANSACTION_ABORTABLE;
  }
  if (error == ErrorCode::TRANSACTION_ABORTABLE && !knows_abortable) return ErrorCode::INVALID_TXN_STATE;
  return for_client(error, false);
}

}  // namespace

bool is_verified(RequestContext& ctx, TransactionVersion version) {
  return version == TransactionVersion::v2 || ctx.services().get<BrokerServices>().transactions.verifies_partitions();
}

Task<void> verify_writes(RequestContext& ctx, TransactionalProducer who, bool knows_abortable,
                         std::vector<TransactionalWrite*> writes) {
  if (!is_verified(ctx, who.version)) co_return;
  Services& services = ctx.services();
  const bool adds_partitions = who.version == TransactionVersion::v2;
  const Instant deadline = services.clock.now() + services.config.add_partitions_to_txn_retry_backoff_max_ms;
  for (Backoff backoff(kFirstPause, services.config.add_partitions_to_txn_retry_backoff_ms);;) {
    const Instant began = services.clock.now();
    co_await verify_once(services.get<BrokerServices>(), who, writes);
    record(Measure::verification, services.clock.now() - began);
    const auto has_failed = [](const auto* write) { return write->error != ErrorCode::NONE; };
    count_event(Event::failed_verifications, static_cast<std::uint64_t>(std::ranges::count_if(writes, has_failed)));
    for (TransactionalWrite* const write : writes) write->error = as_write_error(*write, knows_abortable);
    // The previous transaction of the producer still waits for its markers.
    std::erase_if(writes, [](const auto* write) { return write->error != ErrorCode::CONCURRENT_TRANSACTIONS; });
    if (writes.empty() || !adds_partitions || services.clock.now() >= deadline) co_return;
    co_await sleep_until(services.clock.now() + backoff.next());
  }
}

}  // namespace muir::server
