#include "server/proxy/turned_connection.h"

#include <utility>

namespace muir::server {

// The proxy cannot repeat the login of a client, and must not lend it its own.
TurnedConnection::TurnedConnection(Services& services, const Session& session, ProxySession& client,
                                   const RoutePtr& route, bool has_silent_writes)
    : client_(client),
      session_(session),
      relay_(services, session, route),
      can_relay_(!route->settings.passes_credentials),
      has_silent_writes_(has_silent_writes) {}

bool TurnedConnection::admits(RelayTarget target) {
  cancel();
  const bool is_late = shard_.clock().now() >= turned_at_ + kRespondingMax;
  if (!can_relay_ || target == RelayTarget::nobody) return false;
  if (target != RelayTarget::leaders) return !is_late && !is_half_closed_;
  has_silent_writes_ = true;
  return !is_late || survives_failure();
}

bool TurnedConnection::survives_failure() {
  if (!can_relay_ || !has_silent_writes_ || !client_.end_responses) return false;
  if (!std::exchange(is_half_closed_, true)) client_.end_responses();
  return shard_.clock().now() < turned_at_ + kLifetimeMax;
}

void TurnedConnection::idle() {
  shard_.timers().arm(*this, is_half_closed_ ? turned_at_ + kLifetimeMax : shard_.clock().now() + kQuietTime);
}

void TurnedConnection::fired() {
  if (session_.is_closed) return;
  if (survives_failure()) return idle();
  stop();
  if (client_.close_client) client_.close_client();
}

void TurnedConnection::stop() {
  can_relay_ = false;
  relay_.cancel();
}

}  // namespace muir::server
