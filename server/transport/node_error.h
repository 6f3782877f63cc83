#pragma once

#include <string>
#include <utility>

#include "wire/base/result.h"

namespace muir::server {

// Why a request to another node has no response.
enum class NodeErrc {
  unreachable = 1,      // No connection could be established: try another node, or try again later.
  connection_lost,      // The node may or may not have processed the request: try again if that is safe.
  timed_out,            // The same, because no response arrived in time.
  login_failed,         // TLS or SASL failed: the settings of this node or the other one are wrong.
  unsupported_request,  // The node does not support the API, or none of our versions of it.
  malformed_response,   // The response does not match its schema: the connection is closed.
  closed_by_us,         // This node stops.
};

Error make_error_code(NodeErrc errc);

// The reason as a code for the program and as a message for people, which names the node.
struct NodeError {
  Error code;
  std::string message;
  bool is_of_tls_handshake = false;
};

template <class T = void>
using NodeResult = BasicResult<T, NodeError>;

inline NodeError node_error(NodeErrc errc, std::string message) { return {make_error_code(errc), std::move(message)}; }

}  // namespace muir::server

template <>
struct boost::system::is_error_code_enum<muir::server::NodeErrc> : std::true_type {};
