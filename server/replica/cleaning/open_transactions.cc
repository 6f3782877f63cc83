#include "server/replica/cleaning/open_transactions.h"

#include <fmt/format.h>

#include "server/runtime/troubles.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

// The source of a link ends the transactions of a copy.
std::optional<Offset> oldest_transaction_of(const Partition& partition) {
  if (!partition.state().is_leader() || !partition.state().accepts_writes()) return std::nullopt;
  return partition.log().producers().first_open_offset();
}

}  // namespace

Task<void> OpenTransactions::check() {
  const Instant now = Shard::current()->clock().now();
  TurnBudget budget;
  for (auto entry = oldest_.begin(); entry != oldest_.end();) {
    if (budget.is_spent(1)) co_await budget.next();
    const Oldest& oldest = entry->second;
    const auto partition = replicas_->get(entry->first);
    const bool is_open = partition && oldest_transaction_of(**partition) == oldest.first_offset;
    if (now - oldest.seen_at > open_time_max_) {
      const std::string message = fmt::format(
          "the transaction at offset {} is open for longer than transaction.max.timeout.ms", oldest.first_offset.value);
      troubles().set(Job::hanging_transaction, oldest.subject, is_open ? message : "");
    }
    entry = is_open ? std::next(entry) : oldest_.erase(entry);
  }
  for (const auto& partition : due_.take(0)) {
    if (budget.is_spent(1)) co_await budget.next();
    if (const auto first = oldest_transaction_of(*partition))
      oldest_.try_emplace(partition->id().key, Oldest{*first, now, partition->id().to_string()});
  }
}

}  // namespace muir::server
