#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/config/listeners/proxy_protocol_config.h"
#include "server/net/connection.h"
#include "server/net/connection_quota.h"
#include "server/net/connection_runner.h"
#include "server/net/current_tls.h"
#include "server/net/handover.h"
#include "server/net/held_sockets.h"
#include "server/net/listening_socket.h"
#include "server/net/proxy_header_reader.h"
#include "server/net/shard_choice.h"
#include "server/net/tenant_admission.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"

namespace muir::server {

class ShardConnections;
struct BrokerConfig;
struct SaslListenerConfig;
struct Services;

// The listeners of a process and all their connections.  The listening sockets and the connection counts belong to the
// listener shard, or to the first shard if there is none.  Each connection belongs to one shard at a time.
// The object itself belongs to the thread that starts the process.
class NetServer {
 public:
  struct Options {
    Connection::Limits connection;
    ConnectionLimits count;
    std::string inter_broker_listener;  // inter.broker.listener.name
    QuotaWindows quota_windows;         // quota.window.num, quota.window.size.seconds
    // For all shards together: queued.max.request.bytes and muir.queued.principal.request.max.bytes.
    RequestMemory::Limits requests;
    std::int64_t held_response_bytes_max = 0;       // muir.held.response.max.bytes
    std::int32_t backlog = 50;                      // The maximum number of connections that wait to be accepted.
    std::optional<std::int32_t> send_buffer_bytes;  // socket.send.buffer.bytes, if it is set.
    std::int32_t receive_buffer_bytes = -1;         // socket.receive.buffer.bytes; -1: the kernel adapts it.
    ProxyProtocolConfig proxy_protocol;
    // Told, on the shard of the connection, that one with a broker's heartbeats has ended.  Null: nobody is told.
    std::function<void(NodeId broker, std::int64_t epoch)> heartbeats_ended;
    // Called on the shard of a broker's connection that has ended and has no request in progress.  May be empty.
    std::function<Task<void>(std::uint64_t connection_id)> connection_ended;
    // Accepts all connections, and serves those of the controller listeners (server/runtime/listener_shard.h).  Null
    // if there are no such listeners.
    Shard* listener_shard = nullptr;
    // New connections are closed while no data shard has responded for so long.
    std::chrono::milliseconds shard_wait_max{30'000};
    // Whether TLS handshakes and large unmappings have threads, one for each shard.  Otherwise they run on the shards.
    bool has_threads = false;

    // `limits` is a separate parameter, because the host names in it must be resolved first.
    static Options from(const BrokerConfig& config, ConnectionLimits limits);
  };

  // How clients authenticate by SASL on a listener; null without SASL.
  using SaslListener = std::shared_ptr<const SaslListenerConfig>;

  NetServer(Services& services, std::vector<Shard*> shards, Options options);
  ~NetServer();

  // Binds to an endpoint and returns the port, which refuses connections until listen().  Call it before the shards
  // run, or on the first shard.  Fails with the system's error, such as address in use.
  // If `passed` has a socket, it is used instead, and start() adopts its connections.  Such a socket listens at once,
  // and so does one for port 0, as in Kafka.
  Result<std::uint16_t> bind(const Endpoint& endpoint, bool is_controller_listener, SaslListener sasl = nullptr,
                             PassedListener passed = {});

  // Lets new connections to this bound port of a listener wait for start().  Call it as bind().
  Result<void> listen(std::string_view listener_name, std::uint16_t port);

  // Which listeners a call concerns.  Other nodes need those of controllers before the broker serves clients, and until
  // it has handed over its leadership.
  enum class Kind { broker, controller };

  // Begins to accept connections on the listeners that listen, and do not accept yet.  Call it on the first
  // shard.
  void start(Kind kind);

  // These two change the listeners of a running broker.  Call them on the first shard, one at a time, before drain().
  // Takes the bound socket and the connections of `listener`, and serves them.  Returns the port.  The listener's TLS
  // context must be current from before this call until remove() has returned, which must also follow a failure.
  Task<Result<std::uint16_t>> add(PassedListener& listener, const SaslListener& sasl);
  // Closes the port and the connections of a listener.  Does not wait for requests in progress.
  Task<void> remove(const std::string& name);

  // Replaces the limits of the Options.  If there are more connections than the new max.connections, those that have
  // been inactive for the longest time are closed.  Call it on the first shard.
  void set_limits(const ConnectionLimits& limits);

  // Sets how many connections per second an address may open (KIP-612).  Call it on the first shard.
  void set_ip_rates(const IpConnectionRates& rates);

  // Sets how new clients authenticate, by listener name.  Authenticated connections keep their state.  Call it on the
  // first shard.
  void set_sasl_listeners(const std::map<std::string, SaslListener, std::less<>>& listeners);

  // For the metrics: the open connections of a shard, and the memory of their requests.  Call them on that shard.
  // The listener shard has the index after the data shards.
  void visit_sessions(std::size_t shard, const std::function<void(const Session&)>& visit) const;
  std::int64_t request_bytes(std::size_t shard) const;
  Shard* listener_shard() const { return options_.listener_shard; }
  std::int64_t request_bytes_max() const { return options_.requests.bytes_max; }

  // Visits each port that is open.  Call it on listener_shard(), or on the first shard if there is none.
  void visit_listeners(const std::function<void(const Endpoint&, const SaslListener&)>& visit) const;

  // Makes drain() leave the sockets open and move them to `handover`, which has an entry for each listener and outlives
  // this.  Call it before drain().
  void keep_sockets(Handover& handover) { handover_ = &handover; }

  // Stops accepting and reading, and closes each connection as soon as its responses are sent.  Returns the number of
  // connections that are still busy after `patience`.  May be repeated; stop() follows.  Call it on the first shard.
  Task<std::int32_t> drain(Kind kind, std::chrono::milliseconds patience);

  // Stops accepting and closes every connection, after the requests in progress have ended.  Call it on the first
  // shard.
  Task<void> stop(Kind kind);

 private:
  struct Listener;
  struct NewConnection;

  // Limits the log lines about failures of accept(): the first is written immediately, then one per interval, with a
  // count.
  struct AcceptFailures {
    std::uint64_t not_logged = 0;
    Instant next_line_at{};
  };

  struct Ended {
    std::string listener_name;
    std::string ip;
    bool is_controller_listener = false;
    bool was_excess = false;  // Closed by close_least_active().
  };

  void post(std::function<void()> work);
  void start_accepting(std::size_t index);
  ConnectionQuota& quota_of(bool is_controller_listener);
  Task<void> accept_loop(Listener& listener);
  Task<void> accept_failed(Listener& listener, Error why);
  void check_peers_urgently();
  Task<void> until_allowed(Listener& listener);
  Task<void> until_room();
  Task<void> until_one_closes();
  void one_has_closed();
  Task<void> expect_header(ListeningSocket::Accepted accepted, Listener& listener);
  Task<void> deal_after_header(ListeningSocket::Accepted accepted, Listener& listener);
  void refuse_proxied(const ListeningSocket::Accepted& accepted, const Listener& listener, std::string_view why);
  Task<void> deal(ListeningSocket::Accepted accepted, const Listener& listener, PassedConnection* passed = nullptr);
  bool may_open(const ListeningSocket::Accepted& accepted, const Listener& listener);
  void begin_serving(ShardConnections& home, NewConnection& accepted);
  Task<void> ended(std::unique_ptr<Connection> connection, Error why);
  Task<void> forget(const Ended& ended);
  void forget_if_unused(const std::string& listener_name);
  void close_excess();
  Task<void> close_least_active();
  void count_passed(Listener& listener);
  Task<void> adopt(Listener& listener);
  Task<void> stop_accepting(std::size_t kind);
  PassedListener& handover_of(const std::string& listener_name);

  Services& services_;
  TenantAdmission admission_;
  std::vector<Shard*> shards_;
  const Options options_;
  Pool pool_;
  Shard& acceptor_;  // Uses all that follows, but for the connections of other shards.
  ShardChoice choice_;
  ConnectionQuota quota_;             // For the broker's listeners.
  ConnectionQuota controller_quota_;  // For the controller's listeners, which Kafka counts separately.
  const CurrentTls& tls_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  std::vector<std::unique_ptr<ShardConnections>> homes_;  // By the id of their shard.
  ConnectionRunner runner_;
  TaskGroup upkeep_;  // Ends with the listeners of the broker.
  HeldSockets held_;  // Connections from addresses that open too many.
  std::vector<Completion<bool>*> waiting_for_room_;
  bool is_closing_excess_ = false;
  int excess_closing_ = 0;  // Connections that close_least_active() has closed and forget() has not seen yet.
  AcceptFailures accept_failures_;
  Instant next_peer_check_{};
  LogRateLimiter refusals_pace_;
  LogRateLimiter header_refusals_limiter_;
  std::uint64_t connections_made_ = 0;
  std::array<bool, 2> is_stopping_{};  // By Kind.
  Instant stopping_since_{};           // When the last call of stop_accepting() had an effect.
  Handover* handover_ = nullptr;       // Null unless the process stops for an upgrade in place.
};

}  // namespace muir::server
