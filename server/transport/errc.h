#pragma once

#include "wire/base/result.h"

namespace muir::server {

// The reason why a connection cannot continue.
enum class NetErrc {
  would_block = 1,       // No byte can be read or written now: wait for readiness, then try again.
  closed_by_peer,        // The peer has closed the connection: close this side without a log line.
  closed_by_us,          // The connection was closed by the broker during the wait: stop.
  frame_size_invalid,    // The frame size is negative or above the current limit: close, with a log line.
  frame_unmappable,      // There is no address space left for a large frame: close, with a log line.
  file_ended,            // A file is shorter than the range to send, because its log was truncated: close.
  request_malformed,     // The request does not match its schema, or its API or version is not supported: close, with a
                         // log line.
  idle,                  // The connection was idle for connections.max.idle.ms: close.
  slow,                  // The peer sent a request, or read a response, below the minimum transfer rate: close.
  unauthenticated,       // The client did not authenticate within muir.authentication.timeout.ms: close.
  too_many_connections,  // There are more than max.connections, and this one was inactive for the longest time: close.
  host_unknown,          // The host name of a listener does not resolve: refuse to start.
};

Error make_error_code(NetErrc errc);

}  // namespace muir::server

template <>
struct boost::system::is_error_code_enum<muir::server::NetErrc> : std::true_type {};
