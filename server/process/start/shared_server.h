#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "auth/acl/authorizer.h"
#include "server/config/broker_config.h"
#include "server/kraft/channel/remote_controller.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/kraft/quorum/format/credential_files.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/kraft/quorum/network/node_quorum_network.h"
#include "server/kraft/quorum/quorum_driver.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/net/current_tls.h"
#include "server/process/start/storage_directories.h"
#include "server/runtime/confirmed_clock.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/tenancy/audit/audit_log.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {

// What a node needs for any role: its threads, the metadata log, and the cluster metadata from that log.
// Owner: the Node.  The order of the members is the order of their construction.
struct SharedServer {
  SharedServer(BrokerConfig configuration, StorageDirectories storage_directories);
  ~SharedServer();

  // Locks the log directories and opens the metadata log.  On failure returns an error message for the operator.
  ConfigResult<> open();

  // Takes part in the metadata quorum until that is stopped.  Calls `ended` if the metadata log has failed.  On the
  // controller's shard.
  Task<void> run_quorum(std::function<void()> ended);

  // Starts all shards or none.  Throws std::system_error if the system refuses to create a thread.
  void start_shards();
  void stop_shards();

  // Runs `work` as a task of `shard` and blocks until it ends.  Must not be called on a shard's thread.
  static void run_on(Shard& shard, std::function<Task<void>()> work);

  // Logs why the node cannot continue and reports it by on_fatal.  On any thread.
  void give_up(const std::string& why) const;

  // Returns `message`, followed by the reasons why the active controller cannot be found or reached.  On any thread.
  std::string with_link_failures(const std::string& message) const;

  // Called, on any thread, when the node cannot continue: its last log directory or the metadata log has failed.
  std::function<void()> on_fatal;

  const std::shared_ptr<const BrokerConfig> config;
  const StorageDirectories directories;
  // Held until the LogManager takes its own locks: another process may write to an unlocked directory.
  std::vector<std::unique_ptr<storage::DiskLock>> log_dir_locks;
  std::unique_ptr<storage::DiskLock> metadata_lock;  // Null if metadata.log.dir is one of log.dirs.
  ConfirmedClock clock{system_clock()};
  storage::PosixDisk disk{holds_credentials};  // For the metadata log, which the controller's thread syncs itself.
  const auth::Authorizer authorizer;
  AuditLog audit{clock};

  const std::vector<std::unique_ptr<Shard>> owned_shards;
  const std::vector<Shard*> shards;  // The data shards.  The first also runs the tasks that exist once per broker.
  Shard listener_shard;              // See server/runtime/listener_shard.h.
  const std::vector<Shard*> serving_shards;  // All that serve requests: the data shards, then the listener shard.
  Shard controller_shard;
  Pool pool;          // For work that would block a shard.
  Pool request_pool;  // For large requests and responses.
  Pool login_pool;    // For logins that wait for files, so that unauthenticated clients delay nothing else.
  std::optional<Pool> controller_login_pool;  // For this node's logins at controllers, if they use SASL.

  std::optional<std::vector<OwnedBytes>> bootstrap_records;  // Those of bootstrap.checkpoint, if it exists.
  std::unique_ptr<MetadataQuorum> quorum;                    // Owner: the controller's shard.
  Completion<bool> quorum_end;                               // True: its log is closed.  On the controller's shard.
  std::shared_ptr<const NodeSecurity> broker_security;       // For connections to the listeners of other brokers,
  std::shared_ptr<const NodeSecurity> controller_security;   // and to those of controllers.
  std::unique_ptr<QuorumDriver> quorum_driver;               // Owner: the controller's shard.
  std::unique_ptr<NodeQuorumNetwork> network;                // Owner: the controller's shard.
  ActiveController active_controller;
  std::atomic<bool> has_lost_controller{false};  // The metadata log has failed, so this node cannot follow an election.
  std::unique_ptr<RemoteController> remote_controller;
  MetadataCache metadata;
  MetadataPublisher publisher;
  CurrentTls tls;
  std::shared_ptr<const BrokerConfig> stored_config;  // With the dynamic settings that open() has found.
  MetadataImagePtr stored_image;  // What open() has found in the metadata log.  Null after the listeners are opened.

 private:
  ConfigResult<> lock(const std::string& path, std::unique_ptr<storage::DiskLock>& held);
  ConfigResult<> lock_directories();
  ConfigResult<> open_quorum();
  ConfigResult<> open_network();
  void note_leader();
  void note_disk_space(bool has_room);
};

}  // namespace muir::server
