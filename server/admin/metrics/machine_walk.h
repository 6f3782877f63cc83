#pragma once

#include <string>
#include <string_view>

#include "server/coordinator/host/state_machine_partition.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {

// Reads the tables of a coordinator's state machine in short pieces.  Commands run between the pieces, so an entry
// that is added or removed meanwhile may be missed.  Owner: one visit of the partition, on its shard.
class MachineWalk {
 public:
  // Only ids that begin with `prefix` are visited.  Both arguments outlive this.
  explicit MachineWalk(const StateMachinePartition& hosted, std::string_view prefix = {})
      : hosted_(hosted), prefix_(prefix) {}

  // Calls `visit(entry)` for the entries of a map or set that is sorted by id, until the partition is unloaded.
  // `visit` returns how many members or offsets it has read.
  template <class Table, class Visit>
  Task<void> over(const Table& table, const Visit& visit) {
    auto at = table.lower_bound(prefix_);
    while (hosted_.is_active() && at != table.end() && id_of(*at).starts_with(prefix_)) {
      if (!budget_.is_spent(1 + visit(*at))) {
        ++at;
        continue;
      }
      last_id_ = id_of(*at);
      co_await budget_.next();
      at = table.upper_bound(last_id_);
    }
  }

 private:
  static std::string_view id_of(const std::string& id) { return id; }
  template <class Value>
  static std::string_view id_of(const std::pair<const std::string, Value>& entry) {
    return entry.first;
  }

  const StateMachinePartition& hosted_;
  const std::string_view prefix_;
  std::string last_id_;
  TurnBudget budget_;
};

}  // namespace muir::server
