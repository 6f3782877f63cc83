#pragma once

#include <chrono>

// Detects a client whose machine or route has disappeared without closing the connection.  TCP_USER_TIMEOUT cannot do
// that: it would also end the connection of a client that is there and does not read.

namespace muir::server {

// A peer has vanished if it acknowledges nothing for two of these intervals.
inline constexpr std::chrono::seconds kPeerCheckInterval{20};
inline constexpr std::chrono::seconds kUrgentPeerCheckInterval{2};  // While the node can accept no connection.

// Makes the kernel end the connection if the peer vanishes while no sent byte is unacknowledged.
void probe_for_vanished_peer(int fd, std::chrono::seconds interval);

// Returns whether the kernel retransmits bytes to a peer that has vanished.
bool retransmits_to_vanished_peer(int fd, std::chrono::seconds interval);

}  // namespace muir::server
