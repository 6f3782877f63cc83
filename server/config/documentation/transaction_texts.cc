#include "server/config/documentation/key_text.h"

namespace muir::server::detail {
namespace {

// Transactions and idempotent producers.
constexpr KeyText kTransactionTexts[] = {
    {"add.partitions.to.txn.retry.backoff.max.ms",
     "How long the broker tries again to add a partition to a transaction before it lets the client do so."},
    {"add.partitions.to.txn.retry.backoff.ms",
     "The longest pause between those attempts. The first pauses are shorter."},
    {"producer.id.expiration.check.interval.ms", "How often the broker looks for producer ids that have expired."},
    {"producer.id.expiration.ms",
     "How long a partition remembers an idempotent producer that no longer writes to it. Afterwards duplicates of "
     "its last batches are not recognized."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
     "How often the coordinator looks for transactions that have timed out and aborts them."},
    {"transaction.max.timeout.ms",
     "The largest `transaction.timeout.ms` that a producer may ask for. A long open transaction keeps "
     "`read_committed` consumers waiting."},
    {"transaction.partition.verification.enable",
     "Whether a partition checks with the transaction coordinator that a transaction is open before it accepts the "
     "transaction's first records. This prevents transactions that never end."},
    {"transaction.remove.expired.transaction.cleanup.interval.ms",
     "How often the coordinator removes transactional ids that have expired (`transactional.id.expiration.ms`)."},
    {"transaction.state.log.load.buffer.size",
     "How many bytes are read at a time when transactions are loaded from `__transaction_state`."},
    {"transaction.state.log.min.isr", "`min.insync.replicas` of the topic `__transaction_state`."},
    {"transaction.state.log.num.partitions",
     "The number of partitions of the topic `__transaction_state`. It must not change once the topic exists."},
    {"transaction.state.log.replication.factor",
     "The number of replicas of the topic `__transaction_state`. The topic cannot be created while the cluster has "
     "fewer brokers."},
    {"transaction.state.log.segment.bytes", "The segment size of the topic `__transaction_state`."},
    {"transaction.two.phase.commit.enable",
     "Whether producers may take part in transactions that an external coordinator commits (two-phase commit). Such "
     "transactions have no time limit."},
    {"transactional.id.expiration.ms", "How long a transactional id is remembered after its last transaction."},
};

}  // namespace

std::span<const KeyText> transaction_texts() { return kTransactionTexts; }

}  // namespace muir::server::detail
