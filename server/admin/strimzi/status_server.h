#pragma once

#include <functional>
#include <optional>

#include "server/admin/http/http_server.h"
#include "server/admin/strimzi/status_port.h"

namespace muir::server {

// Responds to GET /v1/ready and /v1/broker-state, the routes of Strimzi's agent, with or without a slash at the end.
// Returns none for other requests.  `broker_state` has Kafka's numbers.  Never blocks.
std::optional<HttpResponse> respond_as_agent(const HttpRequest& request, int broker_state,
                                             const HttpResponse& readiness);

// Serves one StatusPort.  Owner: the AdminListener.
class StatusServer {
 public:
  // All are called on the threads of the connections.
  struct Sources {
    std::function<int()> broker_state;
    HttpHandler scrape;
    std::function<ConfigMap()> settings;  // Returns the current settings, with the dynamic ones.
  };

  StatusServer(StatusPort port, Sources sources, const Clock& clock);

  // Takes the ownership of a non-blocking listening socket, and begins to serve.
  ConfigResult<> start(int listening_fd);

  std::uint16_t port() const { return port_.port; }

 private:
  std::optional<HttpResponse> respond_with_state(const HttpRequest& request) const;
  HttpResponse respond_with_metrics(const HttpRequest& request) const;

  const StatusPort port_;
  const Sources sources_;
  AdminCredentials credentials_;
  std::optional<HttpServer> http_;
};

}  // namespace muir::server
