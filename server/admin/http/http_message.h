#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/admin/http/admin_role.h"

namespace muir::server {

class WatchedLogin;

// A request to the admin listener, after authentication.  All of its text comes from the client.
struct HttpRequest {
  std::string method;                                     // "GET", "POST" and so on.
  std::vector<std::string> path;                          // The segments, percent-decoded.  Empty for "/".
  std::map<std::string, std::string, std::less<>> query;  // Percent-decoded; commas join repeated keys.
  std::string body;
  std::string user;                // Empty if the listener does not authenticate.
  std::string peer;                // The IP address of the connection, or the one that a trusted proxy has named.
  bool is_peer_the_client = true;  // False if the request has passed a proxy that hides the client's address.
  WatchedLogin* login = nullptr;   // Null outside of an HttpServer.
  AdminRole role = AdminRole::metrics;

  bool is_scrape() const { return !path.empty() && path.front() == "metrics"; }
};

struct HttpResponse {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;  // Never text from a client.
  std::shared_ptr<const void> held = {};                     // Released when the response is sent, on the same thread.

  // If set, it replaces `body` in the response to a scrape.  Each call passes the same text to the sink, in pieces.
  using Sink = std::function<void(std::string_view)>;
  std::function<void(const Sink&)> write_body = {};
};

// Responds to a request.  It may block, and several threads call it at the same time.
using HttpHandler = std::function<HttpResponse(const HttpRequest&)>;

}  // namespace muir::server
