#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "server/broker/cluster/auto_topic_creation.h"
#include "server/broker/cluster/broker_lifecycle.h"
#include "server/broker/cluster/clock_watch.h"
#include "server/broker/cluster/isolation_watch.h"
#include "server/broker/cluster/isr_changes.h"
#include "server/broker/cluster/log_reporter.h"
#include "server/broker/cluster/producer_ids.h"
#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/config/keys/endpoint.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/host/share_state_client.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/process/start/shared_server.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/directories/threaded_disk.h"
#include "server/replica/fetching/fetcher.h"
#include "server/replica/repair/log_scrubber.h"
#include "server/replica/replica_manager.h"
#include "server/request/services.h"
#include "storage/disk/open_files.h"

namespace muir::storage {
class SegmentStore;
}

namespace muir::server {

class OwnedStore;
class Registries;
class ShareDelivery;
class SharedKeys;
class StallWatch;

// The broker of a node: its partitions and coordinators, and its registration with the controller.
// Owner: the Node.  All tasks run on the first shard.
class BrokerServer {
 public:
  // Opens the log directories.  Blocks; called before the shards run.  Both arguments outlive the broker.  On failure
  // returns an error message for the operator.
  static ConfigResult<std::unique_ptr<BrokerServer>> open(SharedServer& shared, ControllerChannel& controller);
  ~BrokerServer();

  BrokerServices& services() { return services_; }

  // Sets up tiered storage, if it is enabled.  Called before the shards run.  `services` outlives their tasks.
  ConfigResult<> open_tiering(const Services& services);

  // Sets up links to other clusters, and the schema registries.  Called as open_tiering(), once all other parts have
  // subscribed to the metadata.
  void open_links(const Services& services);

  // Limits the open files of logs to half of the process's file descriptors.  Blocks; called once the shards run.
  void limit_open_files();

  // Registers with the endpoints that clients must use, loads the logs, and follows the metadata.  On failure returns
  // an error message for the operator.
  Task<ConfigResult<>> start(std::vector<Endpoint> advertised);

  // After start().  Returns when the controller has unfenced the broker.  From then on clients are sent to it.
  Task<ConfigResult<>> unfence();

  // Called on the first shard when start() begins to load the logs.  May be empty.
  std::function<void()> on_loading;

  // Applies settings that may change while the broker runs.
  Task<void> reconfigure(std::shared_ptr<const BrokerConfig> config);

  // Hands leadership to other brokers.  Clients are still served.
  Task<void> hand_over();

  // Completes the waiting requests of group members and producers, which keep their connections open.
  Task<void> stop_coordinators();

  // Writes checkpoints and closes the logs.  Called after the last request.
  Task<void> stop();

  // Marks the log directories as left in order.  Called after stop(), once the metadata log is closed too.
  Task<void> mark_clean();

 private:
  BrokerServer(SharedServer& shared, ControllerChannel& controller, std::unique_ptr<ThreadedDisk> disk,
               std::unique_ptr<LogManager> logs);

  ReplicaManagerEvents replica_events();
  TransactionCoordinator::Dependencies transaction_dependencies();
  ShareStateClient::Dependencies share_state_dependencies();
  NodeDialer make_dialer(Shard& shard, std::string_view purpose,
                         std::shared_ptr<const NodeSecurity> security = nullptr);
  void dir_failed(const Uuid& directory, bool is_last);
  Task<ConfigResult<>> register_with_cluster(std::vector<Endpoint> advertised);
  Task<ConfigResult<>> load();

  SharedServer& shared_;
  const std::unique_ptr<ThreadedDisk> disk_;                     // For the partitions.
  std::vector<std::unique_ptr<storage::OpenFiles>> open_files_;  // For the logs, by data shard.
  const std::unique_ptr<LogManager> logs_;
  HostedReplicas hosted_;
  BrokerLifecycle lifecycle_;
  std::vector<std::unique_ptr<IsrChanges>> isr_changes_;  // By data shard, used there.
  MetadataImagePtr stored_image_ = shared_.stored_image;  // Until the registration.
  ReplicaManager replicas_;
  LogReporter log_reporter_;
  IsolationWatch isolation_;
  ClockWatch clock_watch_;
  LogScrubber scrubber_;
  Fetcher fetcher_;
  GroupCluster group_cluster_;
  GroupCoordinator groups_;
  ProducerIds producer_ids_;
  MetadataLease lease_;
  TransactionCoordinator transactions_;
  AutoTopicCreation topic_creation_;
  ShareCoordinator share_coordinator_;
  ShareStateClient share_state_;
  ShareGroupService share_groups_;
  ShareServices shares_;
  std::unique_ptr<ShareDelivery> share_delivery_;
  std::unique_ptr<StallWatch> stalls_;
  std::shared_ptr<OwnedStore> store_;  // These three are null without tiered storage.
  SharedKeys* shared_keys_ = nullptr;
  std::unique_ptr<Tiering> tiering_;
  std::unique_ptr<Links> links_;
  std::unique_ptr<Registries> registries_;
  BrokerServices services_;
  bool has_loaded_ = false;  // True once the logs are loaded.
};

}  // namespace muir::server
