#pragma once

#include <chrono>
#include <cstdint>

#include "server/cli/bench/workload.h"
#include "server/client/connection/dialer.h"

namespace muir::server {

// The cost of a broker's TLS handshakes, each on its own connection.
struct HandshakeReport {
  std::int64_t handshakes = 0;
  std::int64_t resumed = 0;  // Of these.
  std::chrono::nanoseconds elapsed{0};
  std::chrono::nanoseconds broker_cpu{0};  // From Workload::cpu_of.
};

// Runs as many handshakes as the broker completes in workload.duration, on workload.connections threads.  Each thread
// connects, shakes hands and closes, one connection after the other.  A handshake counts when the broker has completed
// it and closed its side.  With `resumes`, each offers the session of the previous one, which the broker may reject.
ClientResult<HandshakeReport> measure_handshakes(const Workload& workload, const Dialer& dialer, bool resumes);

}  // namespace muir::server
