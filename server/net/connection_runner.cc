#include "server/net/connection_runner.h"

#include <utility>

#include "server/metadata/publishing/metadata_cache.h"
#include "server/net/handover.h"
#include "server/net/pipeline.h"
#include "server/net/shard_connections.h"
#include "server/request/http_session.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

// Chooses the tenant of a client without SASL.
void choose_tenant(Services& services, Session& session) {
  if (services.tenants != nullptr) attend_tenant(services, session);
}

// Returns whether the calling shard has tenants that are at least as new as those that the session has seen.
bool has_current_tenants(const Services& services, const Session& session) {
  if (session.tenancy == nullptr) return true;
  const TenantSet* const tenants = services.tenants->current();
  return tenants != nullptr && tenants->version() >= session.tenancy->version;
}

}  // namespace

ConnectionRunner::ConnectionRunner(Services& services, const std::vector<Shard*>& data_shards, const Homes& homes,
                                   Connection::Limits limits, const TenantAdmission& admission, Ended ended)
    : services_(services),
      homes_(homes),
      limits_(limits),
      admission_(admission),
      ended_(std::move(ended)),
      begin_request_([&services, &homes](Session& session, Frame frame) {
        return begin_request(services, session, std::move(frame), &homes);
      }),
      choose_tenant_([&services](Session& session) { choose_tenant(services, session); }),
      moves_(data_shards) {
  if (services.has<HttpService>()) limits_.http = &services.get<HttpService>();
}

void ConnectionRunner::start(ShardConnections& home, Session session, std::unique_ptr<Transport> transport,
                             const PassedConnection* passed) {
  const bool is_refused = passed != nullptr && !passed->restore(services_, session);
  count_event(session.listener_name, ChannelEvent::opened);
  auto connection = create(home, std::move(session), std::move(transport), &choose_tenant_);
  if (is_refused) connection->close(NetErrc::unauthenticated);
  if (passed != nullptr && !is_refused) connection->resume(passed->unread);
  spawn(home, std::move(connection));
}

std::unique_ptr<Connection> ConnectionRunner::create(ShardConnections& home, Session session,
                                                     std::unique_ptr<Transport> transport,
                                                     const ChooseTenant* choose_tenant) {
  const Connection::Memory memory{home.pool, home.requests, home.held_answers};
  return std::make_unique<Connection>(begin_request_, std::move(session), std::move(transport), memory, limits_,
                                      choose_tenant, &admission_, &moves_);
}

void ConnectionRunner::spawn(ShardConnections& home, std::unique_ptr<Connection> connection) {
  TaskGroup& tasks = home.tasks(connection->session().is_controller_listener);
  tasks.spawn("connection", serve(home, std::move(connection)));
}

Task<void> ConnectionRunner::serve(ShardConnections& home, std::unique_ptr<Connection> connection) {
  home.open.push_back(*connection);
  home.access.opened();
  connection->set_watch(home.access);
  moves_.set_connections(home.open.size());
  const Error why = co_await connection->run();
  home.open.erase(home.open.iterator_to(*connection));
  home.access.closed();
  moves_.set_connections(home.open.size());
  // A separate coroutine, so that the frame of every open connection does not contain the state that only its end
  // needs.
  Task<void> rest = why ? ended_(std::move(connection), why) : move_away(home, std::move(connection));
  co_await rest;
}

Task<void> ConnectionRunner::move_away(ShardConnections& home, std::unique_ptr<Connection> connection) {
  Connection::Moving moving = connection->depart();
  connection.reset();
  const std::string listener_name = moving.session.listener_name;
  const Offset metadata_seen = services_.metadata.image()->last_offset;
  const auto arrive = [this, &moving, metadata_seen] { return arrive_if_current(moving, metadata_seen); };
  const bool has_arrived = co_await call(homes_[moving.destination]->shard, arrive);
  if (has_arrived) {
    count_event(listener_name, ChannelEvent::moved_out);
  } else {
    resume(home, moving);
  }
  moves_.end();
}

// Shards get new metadata and tenants at different times.  A client must not get older topics or ACLs than before.
Task<bool> ConnectionRunner::arrive_if_current(Connection::Moving& moving, Offset metadata_seen) {
  if (services_.metadata.image()->last_offset < metadata_seen) co_return false;
  if (!has_current_tenants(services_, moving.session)) co_return false;
  count_event(moving.session.listener_name, ChannelEvent::moved_in);
  resume(*homes_[moving.destination], moving);
  co_return true;
}

// The tenant is not chosen here: the next request does that, and closes the connection if the tenant refuses it.
void ConnectionRunner::resume(ShardConnections& home, Connection::Moving& moving) {
  moving.transport->join_shard(home.shard, home.tls);
  spawn(home, create(home, std::move(moving.session), std::move(moving.transport), nullptr));
}

}  // namespace muir::server
