#include "server/net/vanished_peer.h"

#include <algorithm>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "server/transport/connecting.h"

namespace muir::server {

void probe_for_vanished_peer(int fd, std::chrono::seconds interval) { probe_when_quiet(fd, interval); }

bool retransmits_to_vanished_peer(int fd, std::chrono::seconds interval) {
  tcp_info state{};
  socklen_t size = sizeof state;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &size) != 0) return false;
  const std::chrono::milliseconds silence(std::min(state.tcpi_last_ack_recv, state.tcpi_last_data_recv));
  return state.tcpi_retransmits > 0 && silence >= 2 * interval;
}

}  // namespace muir::server
