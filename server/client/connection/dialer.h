#pragma once

#include <atomic>
#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/client/connection/client_config.h"
#include "server/client/connection/client_error.h"
#include "server/runtime/shard.h"
#include "server/transport/node_dialer.h"

namespace muir::server {

struct Detour;

// Opens connections to brokers for a program that does one thing at a time.  The event loop of the connections runs
// while the program waits for a response.  Copies share the loop, the settings and the certificates.
// Used on one thread.
class Dialer {
 public:
  Dialer();  // In plaintext, without a login.
  explicit Dialer(std::shared_ptr<const NodeSecurity> security, std::shared_ptr<const Detour> detour = nullptr);
  // With a pool, which outlives all copies, interrupt() also ends the wait for a name server.
  Dialer(std::shared_ptr<const NodeSecurity> security, Pool& pool, NodeDialer::Settings settings);

  const NodeSecurity& security() const { return *security_; }
  const Detour* detour() const { return detour_.get(); }  // May be null.
  bool has_tls() const { return security_->tls() != nullptr; }

  // Begins each later connection of all copies with a header of the PROXY protocol that names no client.
  void write_proxy_headers() const { loop_->client.emplace(); }

  // Connects to `address`, host:port or [host]:port, and logs in.
  NodeResult<std::shared_ptr<NodeConnection>> connect(const std::string& address) const;
  // Does the same inside of wait_for().  Several of these tasks may run at once.
  Task<NodeResult<std::shared_ptr<NodeConnection>>> open(std::string address) const;

  // Makes the calls of open() that are in progress fail soon.
  void abort_attempts() const;

  // Closes all connections and fails every later attempt to connect, so that blocked calls return.  May be called from
  // any thread.
  void interrupt() const;

  // Runs the event loop until `task` has ended.
  template <class T>
  T wait_for(Task<T> task) const {
    return loop_->shard.run(std::move(task));
  }

 private:
  struct Loop final : Message {
    explicit Loop(std::shared_ptr<const NodeSecurity> security, Pool* pool = nullptr,
                  NodeDialer::Settings settings = {});
    ~Loop();
    void run() override;  // Carries out interrupt().

    Shard shard;
    NodeDialer dialer;
    std::optional<PeerAddress> client;
    std::list<std::shared_ptr<ConnectAttempt>> attempts;
    std::vector<std::weak_ptr<NodeConnection>> connections;
    std::atomic<bool> is_interrupted{false};
  };

  std::shared_ptr<const NodeSecurity> security_;
  std::shared_ptr<const Detour> detour_;
  std::shared_ptr<Loop> loop_;
};

}  // namespace muir::server
