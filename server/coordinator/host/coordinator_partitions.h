#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/host/state_machine_partition.h"
#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/metadata_image.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "wire/base/task.h"

namespace muir::server {

// Runs a coordinator's state machine on each partition of one internal topic that this broker leads.  A partition is
// loaded when this broker becomes its leader, and unloaded when the leadership ends.  It stays loaded in a new leader
// epoch of the same broker.
//
// follow() and stop() are called on the first shard, one call at a time.  for_each() may be called on any shard.  A
// machine is used only on its partition's shard.
class CoordinatorPartitions {
 public:
  struct Settings {
    StoredTopic topic;                 // For example __consumer_offsets.
    std::int32_t num_partitions = 50;  // Assumed while the topic does not exist.
    LogWrites writes;
    StateMachinePartition::OnChange on_change;  // May be empty.
  };
  using MakeMachine = StateMachinePartition::MakeMachine;

  // A partition and the epoch in which this broker leads it.
  struct Home {
    PartitionKey key;
    Epoch leader_epoch;
  };

  // `replicas` outlives this.
  CoordinatorPartitions(HostedReplicas& replicas, NodeId node_id, Settings settings, MakeMachine make_machine);

  // Counts and limits the state of these tenants, which live until stop().  Called before the first follow().
  void serve_tenants(const TenantCache& tenants) { tenants_ = &tenants; }
  void use_lease(MetadataLease& lease) { lease_ = &lease; }  // It lives as long.  See find_serving().

  // Returns the partition whose coordinator is responsible for `key`, a group id or a transactional id.
  PartitionId partition_of(const MetadataImage& image, std::string_view key) const;

  // Returns the broker that leads the partition of `key`, or kNoNode.
  NodeId coordinator_of(const MetadataImage& image, std::string_view key) const;

  // Returns the partition of `key` if this broker leads it, else nullopt.
  std::optional<Home> find_home(const MetadataImage& image, std::string_view key) const;
  Shard& shard_of(const Home& home) const { return replicas_.home_of(home.key); }

  // Returns null if the partition is no longer hosted.  Called on the partition's shard.
  std::shared_ptr<StateMachinePartition> find_hosted(const PartitionKey& key) const;

  // Like find_hosted(), for a command about `key`.  Also returns null if a link may have imported the key at another
  // coordinator.  To rule that out, it may wait for the followers or the controller as long as a commit does.
  Task<std::shared_ptr<StateMachinePartition>> find_serving(Home home, std::string_view key) const;

  // Loads and unloads partitions so that they match `image`.  Waits for neither.
  Task<void> follow(MetadataImagePtr image, const MetadataChanges& changes);

  // Calls `visit` for every hosted partition, on its shard, one after the other.
  using Visit = std::function<Task<void>(StateMachinePartition&)>;
  Task<void> for_each(Visit visit) const;

  // Returns whether all partitions that this broker leads are loaded, and commit their records so far.  Only then does
  // a machine prove that something does not exist.  Waits for at most one time-out.  Called on the first shard.
  Task<bool> are_settled() const;

  // Unloads every partition, and waits for their commands.  Later calls of follow() have no effect.
  Task<void> stop();

 private:
  struct Loaded {
    Epoch leader_epoch;
    std::shared_ptr<StateMachinePartition> partition;  // Null while the log is missing.
  };
  using Hosted = std::map<PartitionKey, Loaded>;  // The partitions of one shard.
  using Led = std::map<PartitionKey, Epoch>;
  using Prefixes = std::vector<std::string>;

  Task<void> follow_links(const MetadataImage& image);
  Task<void> follow_leaders(const TopicImage* topic);
  Task<void> follow_on(std::size_t shard, const Led& led);
  bool stays_loaded(const PartitionKey& key, Loaded& loaded, const Led& led) const;
  void load(PartitionKey key, Epoch leader_epoch, std::shared_ptr<StateMachinePartition> predecessor);
  Task<void> stop_on(std::size_t shard);
  Task<bool> are_settled_on(std::size_t shard) const;
  Task<void> visit_on(std::size_t shard, const Visit& visit) const;

  HostedReplicas& replicas_;
  const NodeId node_id_;
  bool is_stopped_ = false;  // Used on the first shard.
  const Settings settings_;
  const MakeMachine make_machine_;
  const TenantCache* tenants_ = nullptr;
  MetadataLease* lease_ = nullptr;
  std::vector<Hosted> hosted_;        // One per shard, used only on that shard.
  std::vector<TaskGroup> unloading_;  // The same.
  std::vector<Prefixes> linked_;      // The same.  The prefixes of the links that are not promoted.
};

}  // namespace muir::server
