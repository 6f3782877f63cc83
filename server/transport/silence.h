#pragma once

#include <algorithm>
#include <chrono>

namespace muir::server {

// Returns NodeDialer::Settings::silence_max for connections between brokers, given broker.session.timeout.ms.
inline std::chrono::milliseconds silence_max_between_brokers(std::chrono::milliseconds session_timeout) {
  return std::clamp<std::chrono::milliseconds>(session_timeout / 3, std::chrono::seconds{1}, std::chrono::seconds{10});
}

// Returns the same for the connections to the active controller.  A heartbeat is sent one interval after the last
// response.  It and its repetition, which may take twice as long, have to fail before the session ends.
inline std::chrono::milliseconds silence_max_to_controller(std::chrono::milliseconds session_timeout,
                                                           std::chrono::milliseconds heartbeat_interval) {
  const auto rest = std::max(session_timeout - heartbeat_interval, session_timeout / 2);
  return std::clamp<std::chrono::milliseconds>(rest / 4, std::chrono::milliseconds{100}, std::chrono::seconds{10});
}

// Returns the same for the metadata quorum, given controller.quorum.fetch.timeout.ms.  A fetch waits at the leader for
// at most as long, so a voter has half of its time left when it replaces its connection.
inline std::chrono::milliseconds silence_max_in_quorum(std::chrono::milliseconds fetch_timeout) {
  return std::max(fetch_timeout / 4, std::chrono::milliseconds{50});
}

}  // namespace muir::server
