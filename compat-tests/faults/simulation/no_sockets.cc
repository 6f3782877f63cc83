// Replaces server/runtime/socket_poll.cc.  Simulated nodes have no sockets and never sleep, and the
// system calls of their loop turns would take half of the time.
#include "server/runtime/socket_poll.h"

namespace muir::server {

SocketPoll::SocketPoll() : epoll_fd_(-1), wake_fd_(-1) {}
SocketPoll::~SocketPoll() = default;
std::size_t SocketPoll::take_turn(std::optional<Instant::duration>) { return 0; }
void SocketPoll::wake_up() {}

}  // namespace muir::server
