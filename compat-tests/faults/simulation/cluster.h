#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compat-tests/faults/simulation/committed_records.h"
#include "compat-tests/faults/simulation/network.h"
#include "server/metadata/metadata_image.h"
#include "storage/disk/faulty_disk_testing.h"
#include "wire/base/ids.h"
#include "wire/base/task.h"

namespace muir::simulation {

class Process;

inline NodeId node_of(std::size_t machine) { return NodeId{static_cast<std::int32_t>(machine) + 1}; }
inline std::size_t machine_of(NodeId node) { return static_cast<std::size_t>(node.value) - 1; }

// The sender of a request: a client, or one process of a machine.  If that process has ended, the response is lost,
// even if another one runs there.
struct Sender {
  std::size_t machine = 0;
  int life = 0;
};

// Some machines with a node each, their network, and clients that produce.  It harms them as its seed says, heals them,
// and compares what is left with what clients and leaders have seen.
class Cluster {
 public:
  explicit Cluster(std::uint64_t seed);
  ~Cluster();

  // Returns what is wrong; empty: nothing.
  std::string live_through_faults(milliseconds time);
  // Describes in one line what happened.  The same seed gives the same line.
  std::string summary() const;

  Network& network() { return network_; }
  std::size_t size() const { return machines_.size(); }
  bool is_running(std::size_t machine) const { return machines_[machine].process != nullptr; }
  // A node became the active controller of a new epoch.
  void note_controller(Epoch epoch, std::size_t machine);

  // A replica of the metadata log has answered a candidate.
  void has_voted(std::size_t machine);
  void note_problem(std::string problem) { problem_ = std::move(problem); }

  // Does `work` on the shard of a process, if it still runs.  A client's work is done at once.
  void run_at(Sender sender, const std::function<void()>& work);

  // Sends a request.  `serve` runs on the other process; `take` runs on the sender's, once: with the response, or with
  // nothing if none came in time.
  template <class Response>
  void ask(Sender from, std::size_t to, const std::function<Task<std::optional<Response>>(Process&)>& serve,
           std::function<void(const std::optional<Response>&)> take);

 private:
  struct Machine {
    std::unique_ptr<storage::FaultyDisk> disk;
    std::unique_ptr<Process> process;  // Null while none runs.
    int life = 0;
    Instant paused_until{};
    bool has_fallen = false;        // Its process ended without a stop, and is not in sync with the others since.
    bool may_lack_records = false;  // It also lost what was not synced.
  };

  template <class Response>
  static Task<void> respond(Cluster& cluster, std::size_t from, std::size_t to,
                            std::function<Task<std::optional<Response>>(Process&)> serve,
                            std::function<void(std::optional<Response>)> hear);

  void start(std::size_t machine);
  void end(std::size_t machine);
  bool may_kill(std::size_t machine) const;
  bool may_cut_power(std::size_t machine) const;
  void kill(std::size_t machine);
  void cut_power(std::size_t machine);
  void stop(std::size_t machine);
  void finish_stops();
  void restart_later(std::size_t machine);
  void restart_often(std::size_t machine, int times);
  void do_harm();
  void heal();

  void step();
  bool run_until(const std::function<bool()>& is_so, milliseconds time_max);
  Process* anybody();
  bool has_topic();
  void create_topic();
  void produce();
  void check_leaders();
  void check_replicas_in_sync();
  bool is_whole();
  std::string compare_replicas();

  Network network_;
  std::vector<Machine> machines_;
  CommittedRecords committed_;
  std::map<Epoch, std::size_t> controllers_;  // The machine that led each epoch of the metadata log.
  server::MetadataImage newest_image_;        // The newest metadata that any node knows to be committed.
  std::string problem_;
  bool is_healed_ = false;
  Instant next_record_{};
  Instant next_harm_{};
  int next_value_ = 0;
  int acknowledged_ = 0;
};

}  // namespace muir::simulation
