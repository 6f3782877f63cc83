#include "compat-tests/faults/simulation/workloads/transaction_history.h"

#include <algorithm>

#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

TransactionHistory::Transaction& TransactionHistory::begin(const std::string& transactional_id) {
  const std::int64_t number = std::ssize(transactions_);
  transactions_.push_back({.number = number, .name = fmt::format("{}/{}", transactional_id, number)});
  Transaction& transaction = transactions_.back();
  by_name_[transaction.name] = &transaction;
  return transaction;
}

void TransactionHistory::add_committed_read(const PartitionHistory& partition, const Record& record) {
  Transaction& transaction = *by_name_.at(record.key);
  if (!transaction.may_commit) partition.report("read of an open or aborted transaction", record);
  transaction.is_committed = true;
}

void TransactionHistory::add_fetched_offset(const std::string& group, std::int64_t offset) {
  if (offset == -1) return;
  const auto number = static_cast<std::size_t>(offset);
  if (number >= transactions_.size() || transactions_[number].group != group || !transactions_[number].may_commit)
    violation("offset of an open or aborted transaction", fmt::format("group={} offset={}", group, offset));
  transactions_[number].is_committed = true;
}

std::string TransactionHistory::verify(ClusterClient& client) {
  verify_records(client);
  verify_offsets(client);
  const auto committed = std::ranges::count(transactions_, true, &Transaction::is_committed);
  return fmt::format("committed={} aborted={}", committed, std::ssize(transactions_) - committed);
}

void TransactionHistory::verify_records(ClusterClient& client) {
  std::map<std::string, std::size_t> visible;
  for (PartitionHistory& partition : topic_) {
    check_starts_at_zero(partition, partition.verify(client));
    const LogRange log = read_whole_log(client, partition.name(), IsolationLevel::read_committed);
    partition.add_read(log);
    for (const Record& record : log.records) {
      add_committed_read(partition, record);
      ++visible[record.key];
    }
    partition.check_reads(log);
  }
  for (const Transaction& transaction : transactions_) {
    const std::size_t count = visible[transaction.name];
    if (!transaction.is_committed || count == transaction.records) continue;
    violation(count == 0 ? "lost transaction" : "torn transaction",
              fmt::format("transaction={} records={} visible={}", transaction.name, transaction.records, count));
  }
}

// Each committed transaction has records, so all results are known by now.
void TransactionHistory::verify_offsets(ClusterClient& client) {
  std::map<std::string, std::int64_t> expected;
  for (const Transaction& transaction : transactions_) {
    if (transaction.group.empty()) continue;
    expected.try_emplace(transaction.group, -1);
    if (transaction.is_committed) expected[transaction.group] = transaction.number;
  }
  for (const auto& [group, offset] : expected) {
    const std::int64_t fetched = await_stable_offset(client, group, consumed_partition());
    if (fetched != offset)
      violation("wrong offset after transactions",
                fmt::format("group={} offset={} expected={}", group, fetched, offset));
  }
}

}  // namespace muir::simulation
