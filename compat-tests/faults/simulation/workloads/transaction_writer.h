#pragma once

#include <string>

#include "compat-tests/faults/simulation/clients/transactional_client.h"
#include "compat-tests/faults/simulation/workloads/transaction_history.h"

namespace muir::simulation {

// The application behind one transactional id.  Its functions return false after an error.  Owner: one thread.
class TransactionWriter {
 public:
  // `history` outlives the writer.
  TransactionWriter(ClusterClient client, TransactionHistory& history, std::string transactional_id, bool is_version_2);

  // Runs one transaction, which ends by a commit, an abort, a time-out or a new instance of the producer.
  bool step();
  // Runs one transaction and commits it.
  bool commit_one();
  // Starts a new instance of the producer, which aborts an open transaction.
  bool restart();
  // Leaves a transaction with a short time-out open.
  bool abandon_one();

  ClusterClient& client() { return client_; }
  const TransactionalClient& producer() const { return producer_; }

 private:
  using Transaction = TransactionHistory::Transaction;

  bool initialize();
  bool fill(Transaction& transaction, PartitionHistory& first);
  bool write(Transaction& transaction, PartitionHistory& partition);
  bool end(Transaction& transaction, bool commits);
  bool fence(const Transaction& transaction, PartitionHistory& written);
  void fetch_offset(const std::string& group);

  ClusterClient client_;
  TransactionHistory& history_;
  TransactionalClient producer_;
  Duration timeout_{};
  bool has_unused_epoch_ = false;
};

}  // namespace muir::simulation
