#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <optional>

#include "server/transport/node_clients.h"

namespace muir::server {

// A limited number of connections to each node, with one request at a time on each.  A node serves the requests of a
// connection in order, so this keeps a slow request from delaying the others.  Further requests wait for the first
// connection that becomes free, oldest first.
// Owner: a component on the dialer's shard, which closes it before the shard stops.
class NodeClientPool {
 public:
  NodeClientPool(const NodeDialer& dialer, std::size_t size);

  // As NodeClient::exchange().  The wait for a free connection is limited by `timeout` too.
  Task<NodeResult<ResponseFrame>> exchange(NodeAddress address, MessagePair messages, std::chrono::milliseconds timeout,
                                           std::optional<std::chrono::milliseconds> wait);

  // Fails the requests to all nodes but this one, including those that wait for a connection.
  void disconnect_others(const NodeAddress& address);

  // Fails all requests, also later ones.
  void close();

 private:
  struct Member {
    explicit Member(const NodeDialer& dialer) : clients(dialer) {}
    NodeClients clients;
    bool is_busy = false;
  };
  struct Waiting {
    const NodeAddress* address;
    Sleep* sleep;
    Member* given = nullptr;
  };

  Task<NodeResult<Member*>> take(NodeAddress address, std::chrono::milliseconds timeout);
  void give_back(Member& member);

  Shard& shard_;
  std::list<Member> members_;
  std::list<Waiting*> waiting_;  // Oldest first.  Bound: each caller waits for its request.
};

}  // namespace muir::server
