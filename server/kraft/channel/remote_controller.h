#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "auth/acl/principal.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/runtime/pool.h"
#include "server/transport/link_failures.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Sends requests to the active controller on another node.  While no controller is active, or the one that was asked is
// not, it asks again.  Like Kafka, it repeats a request whose connection was lost.
// The type of a request chooses its connection and its time-outs: heartbeats and changes of ISRs never wait behind
// other requests.  Each data shard has connections of its own.  Used on every data shard.
class RemoteController {
 public:
  struct Settings {
    std::chrono::milliseconds request_timeout{30'000};  // controller.socket.timeout.ms
    std::chrono::milliseconds patience{10'000};         // How long to look for an active controller.
    std::chrono::milliseconds retry_backoff{20};        // controller.quorum.retry.backoff.ms
    std::chrono::milliseconds silence_max{1750};        // See silence_max_to_controller().
  };

  // The sender of a client's request.
  struct Client {
    const auth::Principal& principal;
    const std::string& host;
    std::string_view client_id;
    // These are the contents of the principal's tagged fields kTokenTag and kProofTag.  An empty one is left out.
    std::string_view token{}, proof{};
  };
  static constexpr std::uint32_t kTokenTag = 575;  // Defined by Strimzi's OAuthKafkaPrincipalBuilder.
  static constexpr std::uint32_t kProofTag = 10'000;

  // Everything passed outlives this object.
  RemoteController(NodeId self, const ActiveController& active, const std::vector<Shard*>& shards, Pool& pool,
                   std::shared_ptr<const NodeSecurity> security, Settings settings);
  ~RemoteController();

  // Sends a request of this node itself.  Returns the memory that the response's strings are views of.  Fails with
  // request_timed_out if no controller has responded in time.
  Task<Result<ResponseFrame>> send(MessagePair messages);

  // Passes on a client's request with the principal that sent it, in an Envelope (KIP-590).
  Task<Result<ResponseFrame>> forward(MessagePair messages, std::int16_t version, Client client);

  // Whether another node leads the quorum, or may do so soon.
  bool is_elsewhere() const { return active_.id() != self_; }

  // Returns the highest version of each API that the active controller serves.  Absent if it is in this process, and
  // until one has responded.  On any thread.
  std::optional<ApiVersionTable> versions() const;

  // Asks the active controller for the finalized level of each feature.  Fails as send().
  Task<Result<std::map<std::string, std::int16_t>>> finalized_features();

  // Returns why controllers that were asked have not responded; empty if they have.  On any thread.
  std::string failures() const { return failures_.reasons(); }

  // Asks the new leader for what the former one has not answered yet: it may hang.  Called on the controller's shard.
  Task<void> leader_changed();

  // Fails all requests.  Called on the first shard, before the shards stop.
  Task<void> close();

 private:
  class Connections;

  Task<Result<ResponseFrame>> send_as(wire::ApiKey api, MessagePair messages);
  Connections& connections();
  void note_outcome(const NodeAddress& address, const NodeResult<ResponseFrame>& frame);
  Task<Result<void>> pause(Instant deadline);
  Task<void> learn_versions();
  Task<void> close_on(std::size_t shard);
  Task<void> disconnect_on(std::size_t shard, NodeAddress leader);

  const NodeId self_;
  const ActiveController& active_;
  const std::vector<Shard*>& shards_;
  Pool& pool_;
  const std::shared_ptr<const NodeSecurity> security_;
  const Settings settings_;
  std::vector<std::unique_ptr<Connections>> connections_;  // By shard; null before the first request there.
  LinkFailures failures_;
  std::atomic<bool> is_closed_{false};
  mutable std::mutex versions_mutex_;
  std::optional<ApiVersionTable> versions_;
};

}  // namespace muir::server
