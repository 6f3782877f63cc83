#pragma once

#include "server/request/http_session.h"

namespace muir::server {

// Serves the schema registry to HTTP clients, with the TLS, the users, the tenants and the limits of their Kafka
// listener.
class RegistryHttp final : public HttpService {
 public:
  std::shared_ptr<HttpSession> open() const override;
};

}  // namespace muir::server
