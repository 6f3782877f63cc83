#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {

// The clients that one set of rules applies to: those of a tenant, or those without one.  The arguments of the
// constructor outlive it.
class RuleScope {
 public:
  // `tenant` may be null.  `access` has the ACLs and users of the rules.
  RuleScope(const BrokerConfig& config, const TenantSettings* tenant, const MetadataImage& access);

  // Adds a listener through which the clients connect.
  void add_listener(std::string_view name, bool accepts_certificates);

  const TenantSettings* tenant() const { return tenant_; }
  const MetadataImage& access() const { return access_; }
  bool has_listeners() const { return has_listeners_; }
  bool allows_if_no_acl_found() const;
  bool is_super_user(const std::string& name) const;

  // Returns whether the file shows that a client can have this name.
  bool has_user(const std::string& name) const;
  // Returns whether names also come from certificates, tokens or a directory.
  bool has_external_users() const { return has_external_users_; }
  bool has_only_anonymous() const { return has_anonymous_ && !has_external_users_ && sasl_.empty(); }
  bool has_mechanism(std::string_view mechanism) const;

 private:
  const BrokerConfig& config_;
  const TenantSettings* tenant_;
  const MetadataImage& access_;
  std::vector<const SaslListenerConfig*> sasl_;
  bool has_listeners_ = false;
  bool has_anonymous_ = false;
  bool has_external_users_ = false;
};

}  // namespace muir::server
