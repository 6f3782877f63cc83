#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// One fault or operation while it runs, on a thread of its own.  Its destructor undoes what it has done.
class Fault {
 public:
  Fault(Cluster& target, Random numbers, std::string title)
      : cluster(target), random(numbers), title_(std::move(title)) {}
  Fault(const Fault&) = delete;
  Fault& operator=(const Fault&) = delete;
  ~Fault();

  // The active controller is chosen more often than other nodes.
  Node& pick_node();
  Node& pick_broker();
  Node& pick_other_than(const Node& node);

  // Writes the beginning into the timeline.
  void begin(std::string_view details);
  // Waits for a random time between milliseconds and several sessions, or until the cluster heals.
  void last();
  // Begins the fault, and pauses the process while it lasts.
  void pause(Process& process);

  // These hold until the fault ends.
  void raise(int& count);
  void cut(const Machine& one, const Machine& other);
  void harm(Node& node);  // The node need not work.
  void suspend_bounds();  // Other nodes may suffer too, because they cannot tell which node has failed.
  void at_end(std::function<void()> undo) { undos_.push_back(std::move(undo)); }

  // These harm the node, or return false if the fault may not happen.  Ordinary seeds have any number of crashes, or
  // one loss without another crash.  Seeds with free faults have no such limit.
  bool try_crash(Node& node);
  bool try_loss(Node& node);
  // With free faults, the disks have written back the last copies of committed records in time.
  void cut_power(Node& node);
  // Stops or kills the node, or cuts its power.  The caller holds it.
  void end_process(Node& node);

  Cluster& cluster;
  Random random;
  bool is_long = false;
  bool is_short = false;

 private:
  const std::string title_;
  std::vector<std::function<void()>> undos_;
  bool has_begun_ = false;
};

// Makes each controller a voter with its present directory, for the rest of the simulation.
void restore_voters(Fault& fault);

// Returns where the batch begins that contains `position`.
std::size_t start_of_batch(std::string_view segment, std::size_t position);

struct FaultKind {
  std::string_view name;
  void (*run)(Fault&);
};

std::vector<FaultKind> process_faults();
std::vector<FaultKind> network_faults();
std::vector<FaultKind> disk_faults();
std::vector<FaultKind> file_losses();
std::vector<FaultKind> mistakes();
std::vector<FaultKind> operations();
std::vector<FaultKind> tiering_faults();
std::vector<FaultKind> link_faults();

}  // namespace muir::simulation
