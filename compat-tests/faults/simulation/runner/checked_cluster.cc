#include "compat-tests/faults/simulation/runner/checked_cluster.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/readiness.h"
#include "compat-tests/faults/simulation/checks/stored_logs.h"
#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

void CheckedCluster::start_checked() {
  note_in_timeline(layout.describe());
  for (const auto& [key, value] : layout.common) note(fmt::format("{}={}", key, value));
  start(random_, [this](Node& one, Incarnation& incarnation) {
    if (!has_lost_data) invariants_.check(one, incarnation);
  });
  this_process().start_thread([this] {
    for (;; sleep_for(130ms)) note_recoveries();
  });
  for (Node& one : nodes) this_process().start_thread([&one] { keep_checking_publication(one); });
}

void CheckedCluster::start_probes() {
  probe_.start(random_.branch("probe"));
  for (Node& one : nodes)
    if (one.is_broker() && layout.common.contains("muir.admin.listener"))
      this_process().start_thread([this, &one] { keep_checking_readiness(*this, one); });
}

void CheckedCluster::check_repairs() {
  read_all_replicas(*this, random_.branch("repairs"));
  wait_until_whole();
  if (random_.branch("cuts").percent(10)) probe_.check_during_cut(random_.branch("cut"));
}

void CheckedCluster::finish() {
  wait_until_whole();
  const CommittedEnds before_stop = invariants_.committed();
  stop();
  for (Node& one : nodes) one.cut_power();
  compare_stored_logs(*this, before_stop);
}

}  // namespace muir::simulation
