#pragma once

#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "server/kraft/quorum/metadata_quorum.h"
#include "storage/disk/faulty_disk_testing.h"
#include "wire/base/task_group.h"

namespace muir::server {

// For tests: several replicas of the metadata log on one clock, each with a disk that can forget, and a network that
// delays and loses messages.  Everything random comes from one seed.
class QuorumCluster {
 public:
  QuorumCluster(std::size_t size, std::uint64_t seed, std::int64_t record_bytes_between_snapshots = 20 << 20);
  ~QuorumCluster();

  // Lets time pass.
  void run(std::chrono::milliseconds time);
  // The same until `done`; false after `time_max`.
  bool run_until(const std::function<bool()>& done, std::chrono::milliseconds time_max);

  std::size_t size() const { return replicas_.size(); }
  // Returns the replica that leads the newest epoch, or nothing.
  std::optional<std::size_t> leader() const;

  void crash(std::size_t replica);  // Kills it.  What was not synced may be gone.
  void start(std::size_t replica);
  bool is_running(std::size_t replica) const;
  void set_cut(std::size_t from, std::size_t to, bool is_cut);  // In one direction.
  void heal();
  void set_loss(double share) { loss_ = share; }

  // Appends the next number at the leader.  It is acknowledged once committed.
  bool append();
  bool snapshot(std::size_t replica);

  // Of a replica that runs.
  MetadataQuorum& quorum(std::size_t replica);
  // Does what `muir recover-quorum --execute` does to a replica that does not run.
  void recover(std::size_t replica);
  // A replica whose thread waits for its disk handles nothing, but its connections stay open.
  void set_hanging(std::size_t replica, bool is_hanging);
  bool has_ended(std::size_t replica) const;
  static storage::Voter voter_of(std::size_t replica);

  const std::vector<int>& state(std::size_t replica) const;
  const std::set<int>& acknowledged() const { return acknowledged_; }
  int snapshots_loaded(std::size_t replica) const;

  // Returns what is wrong: a lost number, replicas that differ, or two leaders of an epoch.  Empty: nothing.
  std::string problem() const;

 private:
  class Replica;
  struct Sending {
    std::size_t from;
    int from_life;  // A response to a former process is lost.
    storage::SendRequest request;
  };

  void post(std::function<void()> deliver);
  void step();
  bool is_lost(std::size_t from, std::size_t to);
  void send(std::size_t from, storage::SendRequest request);
  void fail(const Sending& sending);
  void refuse(const Sending& sending);
  static Task<void> serve(QuorumCluster& cluster, Sending sending, std::size_t to);
  static Task<void> serve_snapshot(QuorumCluster& cluster, std::size_t from, int from_life, std::size_t to,
                                   storage::OffsetAndEpoch id);
  static Task<void> acknowledge(QuorumCluster& cluster, std::size_t leader, Offset end, int number);

  ManualClock clock_;
  std::mt19937_64 random_;
  std::vector<std::unique_ptr<Replica>> replicas_;
  std::multimap<Instant, std::function<void()>> messages_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  double loss_ = 0;
  TaskGroup tasks_;
  int last_number_ = 0;
  std::set<int> acknowledged_;
  std::vector<int> longest_former_state_;  // A replica that starts again has no state until it learns of a commit.
  std::map<Epoch, std::size_t> leaders_;
  std::string problem_;
};

}  // namespace muir::server
