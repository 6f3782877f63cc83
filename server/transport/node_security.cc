#include "server/transport/node_security.h"

#include "server/transport/client_stores.h"

namespace muir::server {

auth::TlsResult<std::shared_ptr<const NodeSecurity>> NodeSecurity::load(const NodeSecuritySettings& settings) {
  auto security = std::make_shared<NodeSecurity>();
  security->login_ = settings.login;
  if (settings.has_tls) {
    auto stores = ClientStores::load(settings.tls, settings.checks_host);
    if (!stores) return stores.error();
    security->stores_ = std::move(*stores);
  }
  return std::shared_ptr<const NodeSecurity>(std::move(security));
}

std::shared_ptr<const NodeSecurity> NodeSecurity::unusable(std::string why) {
  auto security = std::make_shared<NodeSecurity>();
  security->problem_ = std::move(why);
  return security;
}

std::shared_ptr<const NodeSecurity> NodeSecurity::with_login(std::optional<ClientLogin> login) const {
  auto security = std::make_shared<NodeSecurity>(*this);
  security->login_ = std::move(login);
  return security;
}

std::shared_ptr<const auth::TlsClient> NodeSecurity::tls() const { return stores_ ? stores_->get()->client : nullptr; }

}  // namespace muir::server
