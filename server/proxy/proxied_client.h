#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "server/proxy/access/access_services.h"
#include "server/proxy/request_activity.h"
#include "server/proxy/tenant_gate.h"
#include "server/proxy/turned_connection.h"
#include "server/proxy/upstream_dial.h"
#include "server/request/proxy_session.h"
#include "server/request/request_context.h"

namespace muir::server {

// One client of a proxy: the broker that its address stands for, and its own connection to that broker.
// Owner: its Session, on its shard.
class ProxiedClient final : public ProxySession, private SwitchGate::GateClient {
 public:
  // Returns the client of a request, with the newest route of its listener.  Call it when the request begins.
  static ProxiedClient& of(RequestContext& ctx);

  ProxiedClient(Services& services, Session& session);
  ~ProxiedClient() override;

  const RoutePtr& route() const { return route_; }

  // Returns the broker that the client has connected for: kNoNode at a bootstrap address, nothing if there is none.
  std::optional<NodeId> node() const { return node_; }

  // Returns the connection on which a request of `api` may be sent.  Connects at the first call.  Fails if the client
  // must connect again, for example because its broker has moved.  One call at a time.
  Task<Result<UpstreamConnection*>> upstream(wire::ApiKey api);

  // An ApiVersions request, as far as a broker uses it.
  struct VersionsRequest {
    std::int16_t version = 0;
    std::string client_id;
    std::string software_name;
    std::string software_version;
  };

  // Returns the body of the response for a client that the proxy has yet to log in, if possible without a connection.
  // The broker gets the request after the login, so that it learns the client's software.
  Task<Result<OwnedBytes>> versions_before_login(VersionsRequest request);

  // Sends a request of the proxy itself, after upstream() has succeeded.  For kNoNode and the client's own broker it
  // uses the client's connection, and for another `node` a new one.  Fails with
  // wire::Errc::unsupported_version, and does not send the request, if the broker lacks the version.
  Task<Result<UpstreamResponse>> exchange(NodeId node, wire::ApiKey api, std::int16_t version,
                                          UpstreamConnection::Encode encode);

  WithheldPartitions& withheld_partitions() { return withheld_partitions_; }

  // Logs why the upstream side has failed, unless the client has left.  Returns the error for the request, which closes
  // the connection of the client.
  Error fail(const NodeError& why);

  void log_failure(std::string_view event, const NodeError& why) const;

  void client_closed() override;

  // The rest serves the switch of a link: see GatedRequest.
  SwitchGate& gate() const { return gate_; }
  std::uint32_t turns() const { return turns_; }
  TurnedConnection* turned() const { return turned_.get(); }  // Null unless the proxy has left the client's cluster.
  Task<Result<>> wait_at_gate(RequestEffect effect, bool has_begun);
  void request_began() { ++requests_; }
  void request_ended();
  void write_began();
  void write_ended(bool is_resolved);
  void note_silent_write() { silent_write_at_ = services_.clock.now(); }
  // Called when a request ends.  So the writes include those that were in flight when a switch began to watch.
  void note_activity(RequestActivity& activity);
  // For a client that passes its credentials through.  The mechanism is followed by its messages.
  void note_mechanism(std::string_view mechanism) { mechanism_ = mechanism; }
  void note_login_message(RequestContext& ctx, ByteView message);
  // Notes a use that Kafka 4 would reject, also for the check of a switch.  `api` is a static text.
  void note_old_use(RequestContext& ctx, std::string_view api, std::int16_t version);
  void note_transactional_offsets() { sends_transactional_offsets_ = true; }

 private:
  bool survives_turn() const;
  void account_for_silent_writes() override;
  void turn() override;
  void close_upstream();
  void follow(const RoutePtr& route);
  std::optional<NodeId> wanted_node() const;
  TenantGate::State state_of_tenant() const;
  Task<NodeResult<>> wait_for_tenant();
  Task<NodeResult<>> connect();
  Task<NodeResult<>> check_broker();
  NodeAddress choose_broker();
  Task<NodeResult<OwnedBytes>> ask_for_versions(VersionsRequest request);
  void upstream_ended(const NodeError& why, bool was_idle);

  Services& services_;
  Session& session_;
  SwitchGate& gate_;
  RoutePtr route_;
  std::optional<NodeId> node_;
  bool is_rerouted_ = false;  // A reload has given the client's address to another broker.
  UpstreamDial dial_;
  std::vector<UpstreamDial*> own_dials_;  // One for each exchange() with another broker that is in progress.
  std::shared_ptr<UpstreamConnection> connection_;
  std::optional<std::uint64_t> moves_seen_;  // RemoteCluster::moves() when the broker's address was last checked.
  bool has_ended_ = false;                   // One side has closed, or a failure was logged.
  bool is_client_closed_ = false;
  WithheldPartitions withheld_partitions_;
  std::unique_ptr<VersionsRequest> unsent_versions_;

  bool has_dialed_ = false;  // Since the last turn that it has survived.
  bool sends_transactional_offsets_ = false;
  std::uint32_t turns_ = 0;
  std::int32_t requests_ = 0;  // In progress, the waiting ones included.
  std::int32_t writes_ = 0;
  std::optional<Instant> silent_write_at_;  // The time of its last Produce with acks=0.
  std::vector<Sleep*> waits_;
  std::string mechanism_;    // Until its first message.
  std::string scram_nonce_;  // From the first message of SCRAM until the last one.
  std::optional<ClientUse> login_;
  std::set<ClientActivity::Lease> leases_;
  std::unique_ptr<TurnedConnection> turned_;
};

}  // namespace muir::server
