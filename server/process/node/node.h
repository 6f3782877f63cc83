#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/admin/registry/registry_http.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/publishing/dynamic_broker_config.h"
#include "server/process/node/broker_server.h"
#include "server/process/node/controller_server.h"
#include "server/process/node/dead_broker_watch.h"
#include "server/process/node/node_listeners.h"
#include "server/process/node/quorum_membership.h"
#include "server/process/start/shared_server.h"
#include "server/replica/directories/periodic.h"
#include "server/request/api_table.h"
#include "server/request/services.h"
#include "server/request/token_credentials.h"
#include "server/request/verdicts.h"
#include "server/tenancy/quota/client_quota_manager.h"

namespace muir::server {

class AdminListener;
class BrokerTenants;
class ClientTelemetry;
class PluginThreads;
enum class ProcessState : std::uint8_t;
namespace balancer {
class AutomaticBalancer;
}

// One node of a cluster, from its configuration to a clean stop.  It runs the controller and the broker that
// process.roles names, and their listeners.
// Owner: the main thread, which calls start(), waits for a signal, and calls stop().
class Node {
 public:
  Node(BrokerConfig config, StorageDirectories directories);
  ~Node();

  // Returns when clients are served, or an error message for the operator.  stop() must follow in both cases.
  ConfigResult<> start();

  // Returns when all acknowledged data is on the disk and every thread has ended.
  void stop();

  // Returns the address of the first client listener, for example `127.0.0.1:9092`.
  std::string address() const;

  // For an upgrade in place, which passes their sockets.
  NodeListeners& listeners() { return listeners_; }

  // Returns null until start() has opened the node.
  const Services* services() const { return services_.get(); }

  // Returns the bound ports, with that of the admin listener.
  std::vector<std::uint16_t> ports() const;

  // Sets the handler for fatal failures: of the last log directory or of the metadata log.  It runs on any thread.
  // Called before start().
  void on_fatal(std::function<void()> handler) { shared_.on_fatal = std::move(handler); }

 private:
  ConfigResult<> open();
  ConfigResult<> open_authorizer();
  ConfigResult<> start_roles();
  ConfigResult<> open_admin_listener();
  void set_state(ProcessState state);
  ConfigResult<> start_balancer();
  ConfigResult<> open_plugins();
  void make_services();
  Task<void> check_for_original(ConfigResult<>& outcome);
  Task<void> start_quorum(bool& has_quorum);
  Task<void> write_snapshots();
  Task<void> join_cluster(ConfigResult<>& outcome);
  Task<void> start_broker(ConfigResult<>& outcome);
  Task<void> join_quorum();
  Task<void> start_controller_listeners(ConfigResult<>& outcome);
  Task<void> start_broker_listeners();
  Task<void> reconfigure(DynamicBrokerConfig::ConfigPtr config);
  Task<void> stop_roles();
  Task<void> stop_quorum();
  Task<void> stop_controller_listeners();

  SharedServer shared_;
  std::optional<ControllerServer> controller_;  // Absent if the node is only a broker.
  std::optional<ControllerChannel> channel_;
  std::unique_ptr<BrokerServer> broker_;         // Null if the node is only a controller.
  std::optional<DeadBrokerWatch> dead_brokers_;  // If this node is a controller.
  QuorumMembership membership_{shared_};
  Periodic snapshot_pauses_{shared_.controller_shard};
  NodeListeners listeners_;
  ClientQuotaManager quotas_;
  TokenCredentials token_credentials_;
  DynamicBrokerConfig dynamic_config_;
  const std::unique_ptr<ClientTelemetry> telemetry_;  // Null unless clients may push their metrics.
  const ApiTable apis_;
  std::unique_ptr<RemoteAuthorizer> remote_authorizer_;  // Null unless OPA or Keycloak decides.
  RegistryHttp registry_http_;
  std::optional<NodeServices> node_services_;
  std::unique_ptr<Services> services_;
  std::unique_ptr<BrokerTenants> tenants_;                 // Null unless the node is a broker with tenants.
  std::unique_ptr<AdminListener> admin_;                   // Null without any HTTP port.
  std::unique_ptr<balancer::AutomaticBalancer> balancer_;  // Null unless muir.balancer.enable is set.
  std::unique_ptr<PluginThreads> plugins_;
  bool has_started_ = false;
};

}  // namespace muir::server
