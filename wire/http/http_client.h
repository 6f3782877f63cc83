#pragma once

#include <cstddef>
#include <string>

#include "wire/http/http_call.h"

namespace muir {

inline constexpr std::size_t kIdleHttpConnectionsMax = 128;  // For the process.  The oldest one is closed first.

// Sends one request with HTTP/1.1 to `origin`, which is http[s]://HOST[:PORT].  `target` is the escaped path and query.
// Returns the response with any status, and follows no redirect.  Uses the proxy that the environment names, and keeps
// the connection for later calls.  Blocks until the deadline at most.  Any thread but a shard may call it.
HttpCallResult send_http(const std::string& origin, const std::string& target, const HttpCall& call);

// `host` has the form that it has in a URL.
bool is_loopback_url_host(const std::string& host);

}  // namespace muir
