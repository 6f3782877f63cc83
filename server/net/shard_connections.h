#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "server/net/access_watch.h"
#include "server/net/connection.h"
#include "server/net/connection_quota.h"
#include "server/net/drain.h"
#include "server/runtime/shard.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "server/transport/errc.h"
#include "server/transport/handshake_queue.h"
#include "server/transport/tls_transport.h"

namespace muir::server {

// The connections of one shard, and the memory that they share.
// Owner: the NetServer.  Used on that shard.
class ShardConnections {
 public:
  ShardConnections(Services& services, Shard& s, Pool& threads, std::shared_ptr<RequestMemory::Common> of_requests,
                   LimitPart of_responses)
      : shard(s),
        requests(std::move(of_requests)),
        held_answers(std::move(of_responses)),
        handshakes(threads),
        access(services, open) {
    pool.unmap_on(threads, requests);
  }

  struct Inactive {
    Instant since;
    std::uint64_t connection_id;
  };

  Task<void> close_all(bool of_controller) {
    for (Connection& connection : open)
      if (connection.session().is_controller_listener == of_controller) connection.close(NetErrc::closed_by_us);
    co_await tasks(of_controller).close();
  }

  Task<void> close_listener(const std::string& name) {
    for (Connection& connection : open) {
      const Session& session = connection.session();
      const TenantSession::Origin* const origin = session.tenancy ? session.tenancy->delegated_from.get() : nullptr;
      if ((origin ? origin->listener_name : session.listener_name) == name) connection.close(NetErrc::closed_by_us);
    }
    co_return;
  }

  Task<void> drain(bool of_controller, DrainRound& round) {
    for (Connection& connection : open)
      if (connection.session().is_controller_listener == of_controller) round.visit(connection);
    co_return;
  }

  // Returns the `count` connections that have been inactive for the longest time, on listeners whose connections
  // `quota` allows to close.  The oldest comes first.
  Task<std::vector<Inactive>> least_active(const ConnectionQuota& quota, std::size_t count) {
    std::vector<Inactive> found;
    for (const Connection& connection : open) {
      const Session& session = connection.session();
      if (!session.is_closed && !session.is_controller_listener && quota.may_be_closed(session.listener_name))
        found.push_back({connection.last_active(), session.connection_id});
    }
    count = std::min(count, found.size());
    std::ranges::partial_sort(found, found.begin() + static_cast<std::ptrdiff_t>(count), {}, &Inactive::since);
    found.resize(count);
    co_return found;
  }

  // Closes the connections with these ids.  Returns how many of them were still open.
  Task<int> close_these(const std::set<std::uint64_t>& ids) {
    int closed = 0;
    for (Connection& connection : open) {
      if (connection.session().is_closed || !ids.contains(connection.session().connection_id)) continue;
      connection.close(NetErrc::too_many_connections);
      ++closed;
    }
    co_return closed;
  }

  TaskGroup& tasks(bool of_controller) { return of_controller ? controller_tasks : broker_tasks; }

  Shard& shard;
  BufferPool pool;
  RequestMemory requests;
  UnsentResponses held_answers;
  TlsWorkbench tls;
  HandshakeQueue handshakes;
  boost::intrusive::list<Connection> open;
  AccessWatch access;
  TaskGroup broker_tasks;
  TaskGroup controller_tasks;
};

}  // namespace muir::server
