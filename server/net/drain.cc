#include "server/net/drain.h"

#include "server/transport/errc.h"

namespace muir::server {

void DrainRound::visit(Connection& connection) {
  if (connection.is_closed()) return;
  const Session& session = connection.session();
  const bool is_kept = keeps_sockets && !speaks_tls(session.security_protocol);
  // A TLS handshake or a login is useless on a connection that is closed afterwards.
  if (is_kept || session.is_authenticated) {
    const bool is_idle = connection.drain();
    if (!is_idle || (is_kept && waits_for_logins && connection.is_logging_in())) {
      ++busy;
      return;
    }
  }
  auto passed = is_kept ? connection.release() : std::nullopt;
  if (passed) {
    released.emplace_back(session.listener_name, std::move(*passed));
  } else {
    connection.close(NetErrc::closed_by_us);
    ++closed;
  }
}

}  // namespace muir::server
