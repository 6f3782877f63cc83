#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "server/net/connection.h"
#include "server/net/connection_moves.h"

namespace muir::server {

class ShardConnections;
struct Services;

// Runs each connection on its shard, and moves it when it asks for that.
// Owner: the NetServer.  Used on every shard that has connections.
class ConnectionRunner {
 public:
  // Called on the last shard of a connection that has ended.
  using Ended = std::function<Task<void>(std::unique_ptr<Connection>, Error why)>;
  using Homes = std::vector<std::unique_ptr<ShardConnections>>;  // By the id of their shard.

  // `services`, `homes` and `admission` outlive this.
  ConnectionRunner(Services& services, const std::vector<Shard*>& data_shards, const Homes& homes,
                   Connection::Limits limits, const TenantAdmission& admission, Ended ended);

  // Serves a new connection on the calling shard.  `passed` is its state before an upgrade in place, or null.
  void start(ShardConnections& home, Session session, std::unique_ptr<Transport> transport,
             const PassedConnection* passed);

  // Returns when every connection is on the shard where it stays.
  Task<void> stop_moves() { return moves_.close(); }
  void resume_moves() { moves_.reopen(); }

 private:
  std::unique_ptr<Connection> create(ShardConnections& home, Session session, std::unique_ptr<Transport> transport,
                                     const ChooseTenant* choose_tenant);
  void spawn(ShardConnections& home, std::unique_ptr<Connection> connection);
  Task<void> serve(ShardConnections& home, std::unique_ptr<Connection> connection);
  Task<void> move_away(ShardConnections& home, std::unique_ptr<Connection> connection);
  Task<bool> arrive_if_current(Connection::Moving& moving, Offset metadata_seen);
  void resume(ShardConnections& home, Connection::Moving& moving);

  Services& services_;
  const Homes& homes_;
  Connection::Limits limits_;
  const TenantAdmission& admission_;
  const Ended ended_;
  const BeginRequest begin_request_;
  const ChooseTenant choose_tenant_;
  ConnectionMoves moves_;
};

}  // namespace muir::server
