#include "compat-tests/faults/simulation/workloads/transaction_writer.h"

#include <thread>
#include <utility>

#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

constexpr Duration kShortTransactionTimeout = 1s;
constexpr Duration kLongTransactionTimeout = 10min;
// Groups change, so that later commits do not hide a lost offset.
constexpr std::int64_t kTransactionsPerGroup = 16;

}  // namespace

TransactionWriter::TransactionWriter(ClusterClient client, TransactionHistory& history, std::string transactional_id,
                                     bool is_version_2)
    : client_(std::move(client)), history_(history), producer_(client_, std::move(transactional_id), is_version_2) {}

bool TransactionWriter::step() {
  if (!std::exchange(has_unused_epoch_, false) && !initialize()) return false;
  Random& random = client_.random();
  Transaction& transaction = history_.begin(producer_.id());
  PartitionHistory& first = random.pick(history_.topic());
  // In version 1 only a new epoch protects against a write that is still on its way.
  if (!fill(transaction, first)) return producer_.is_version_2() && end(transaction, false);
  const bool commits = random.percent(70);
  if (random.percent(8)) producer_.send_late_marker(first.name(), !commits);
  const bool is_slow = random.percent(timeout_ == kShortTransactionTimeout ? 25 : 5);
  std::this_thread::sleep_for(random.between(1ms, is_slow ? 4000ms : 300ms));
  if (random.percent(20)) fetch_offset(transaction.group);
  if (random.percent(8)) return fence(transaction, first);
  if (!end(transaction, commits)) return false;
  if (random.percent(30)) fetch_offset(transaction.group);
  return true;
}

bool TransactionWriter::commit_one() {
  if (!has_unused_epoch_ && !restart()) return false;
  has_unused_epoch_ = false;
  Transaction& transaction = history_.begin(producer_.id());
  return fill(transaction, history_.topic().front()) && end(transaction, true);
}

bool TransactionWriter::restart() {
  timeout_ = kLongTransactionTimeout;
  has_unused_epoch_ = producer_.initialize(timeout_);
  return has_unused_epoch_;
}

bool TransactionWriter::abandon_one() {
  has_unused_epoch_ = false;
  return producer_.initialize(kShortTransactionTimeout) &&
         write(history_.begin(producer_.id()), history_.topic().front());
}

bool TransactionWriter::initialize() {
  timeout_ = client_.random().one_of<Duration>({kShortTransactionTimeout, 20s, kLongTransactionTimeout});
  return producer_.initialize(timeout_, client_.random().percent(50));
}

bool TransactionWriter::fill(Transaction& transaction, PartitionHistory& first) {
  Random& random = client_.random();
  note(fmt::format("Began transaction={} producer_id={} epoch={}", transaction.name, producer_.producer().id,
                   producer_.producer().epoch));
  if (!write(transaction, first)) return false;
  for (int more = random.between(0, 2); more > 0; --more) {
    if (!write(transaction, random.pick(history_.topic()))) return false;
  }
  if (random.percent(50)) return true;
  transaction.group = fmt::format("{}-group-{}", producer_.id(), transaction.number / kTransactionsPerGroup);
  return producer_.commit_offset(transaction.group, history_.consumed_partition(), transaction.number);
}

bool TransactionWriter::write(Transaction& transaction, PartitionHistory& partition) {
  const auto records = partition.new_records(transaction.name, client_.random());
  transaction.records += records.size();
  const auto offset = producer_.produce(partition.name(), records);
  if (offset) partition.add_acknowledged(records, *offset);
  return offset.has_value();
}

bool TransactionWriter::end(Transaction& transaction, bool commits) {
  transaction.may_commit = commits;
  TransactionalClient before_the_end = producer_;
  const bool has_ended = producer_.end(commits);
  note(fmt::format("Ended transaction={} commits={} acknowledged={}", transaction.name, commits, has_ended));
  if (!has_ended) return false;
  transaction.is_committed = commits;
  if (client_.random().percent(10)) before_the_end.end(commits);  // As after a lost response.
  // In version 1 a delayed EndTxn or marker may end the next transaction of the same epoch, so each gets its own.
  has_unused_epoch_ = producer_.is_version_2();
  return true;
}

bool TransactionWriter::fence(const Transaction& transaction, PartitionHistory& written) {
  TransactionalClient zombie = producer_;
  if (!restart()) return false;
  note("Fenced transaction=" + transaction.name);
  const auto records = written.new_records(transaction.name, client_.random());
  written.add_rejected(records);
  if (zombie.produce(written.name(), records)) violation("fenced producer wrote", transaction.name);
  if (zombie.end(true)) violation("fenced producer committed", transaction.name);
  return true;
}

void TransactionWriter::fetch_offset(const std::string& group) {
  if (group.empty()) return;
  if (const auto offset = fetch_stable_offset(client_, group, history_.consumed_partition()))
    history_.add_fetched_offset(group, *offset);
}

}  // namespace muir::simulation
