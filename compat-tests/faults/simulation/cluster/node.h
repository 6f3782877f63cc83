#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "compat-tests/faults/simulation/cluster/layout.h"
#include "compat-tests/faults/simulation/system/process.h"
#include "wire/base/ids.h"

namespace muir::server {
class Node;
}

namespace muir::simulation {

// One process of a node, and what the checks have last seen inside it.
struct Incarnation {
  struct ShardState {
    std::size_t tasks = 0;
    std::size_t timers = 0;
    std::uint64_t version_checked = 0;
    std::uint64_t moves_noted = 0;
  };

  Process* process = nullptr;
  const server::Node* product = nullptr;  // May be used only in a turn of one of its shards.
  Offset metadata_offset = kNoOffset;     // The last committed record that it has read.
  Offset published_offset = kNoOffset;    // The last one that its requests see.
  Uuid directory_id;                      // Identifies the directory of its metadata log.
  std::map<std::uint32_t, ShardState> shards;
  bool is_stopping = false;
  bool may_fail = false;  // It has met a fault for which the manual lets it exit.
};

// One node of the cluster: its machine, and a supervisor that restarts `muir broker` whenever it has ended.
class Node {
 public:
  using TurnCheck = std::function<void(Node&, Incarnation&)>;

  Node(int id, const Layout& layout, Random random, TurnCheck check);

  // Runs `muir format` on the disks that are empty.
  void format(bool is_new_cluster);
  // Leaves an empty machine to `muir broker --format-if-needed`.  A controller then knows only one other controller.
  // Only for the cluster with kClusterId.
  void format_at_start();
  // Starts the supervisor, as a thread of the calling process.
  void supervise();

  // Sends SIGTERM, and returns whether the process has ended by the deadline.
  bool stop(Time deadline);
  void cut_power();
  void replace_disk(const std::string& name);
  // Gives the node's name to an empty machine.  The process on the former one is no longer supervised.
  void replace_machine();

  NodeId id() const { return NodeId{id_}; }
  const std::string& cluster_id() const { return layout_.cluster_id; }
  bool is_broker() const { return layout_.is_broker(id_); }
  bool is_controller() const { return layout_.is_controller(id_); }
  Machine& machine() const { return *machine_; }
  // Returns the newest process, which may have ended.
  Incarnation& incarnation() { return incarnations_.back(); }
  Process& process() { return *incarnation().process; }
  bool is_running() { return process().is_running() && &process().machine() == machine_; }

  int holds = 0;         // While there is one, the supervisor starts no process.
  int fatal_faults = 0;  // While there is one, a process may fail.

  // The state of faults.  Cluster::note_recoveries() resets the flags.
  int harms = 0;
  bool is_recovered = true;
  bool has_crashed = false;        // A process may have ended without a clean stop.
  bool may_lack_records = false;   // Records that it has acknowledged may be lost.
  bool has_hidden_damage = false;  // That loss stays possible after it is in sync.
  Time last_harm = -1h;
  bool may_have_damaged_metadata = false;  // If a start fails for that, the supervisor removes the metadata log.
  std::set<std::string> damaged_paths;
  Settings wrong_settings;  // For the next start.

 private:
  void start();
  Settings settings() const;
  void judge_exit(int status);

  const int id_;
  const Layout& layout_;
  Random random_;
  TurnCheck check_;
  Machine* machine_ = nullptr;
  bool formats_at_start_ = false;
  Process* formatter_ = nullptr;  // The last run of the format command.
  std::deque<Incarnation> incarnations_;
};

// Writes the file /etc/server.properties of a machine, and returns this path.
std::string write_settings(Machine& machine, const Settings& settings);

}  // namespace muir::simulation
