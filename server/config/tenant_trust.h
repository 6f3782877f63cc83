#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "auth/tls/base/openssl_handles.h"
#include "server/config/files/config_error.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {

// With the principal `Tenant:NAME` or `Tenant:*`, the operator says that two tenants are meant to share their users.
// A broker of an earlier release reads it as a principal that no client has.
inline constexpr std::string_view kTenantPrincipalType = "Tenant";

// The tokens and certificates that the settings of one tenant accept (docs/features/tenant-security.md).  Immutable.
class TenantTrust {
 public:
  // Ignores invalid values.  Takes about 1 ms for each certificate.
  explicit TenantTrust(const ConfigMap& settings);

  // These return whether this tenant accepts a credential that is meant for `other`.  The first assumes that their
  // issuers have the same keys.
  bool accepts_tokens_of(const TenantTrust& other) const;
  bool accepts_certificates_of(const TenantTrust& other) const;

  // Issuers of one name can differ, as those of Kubernetes clusters do.
  bool has_same_keys_url(const TenantTrust& other) const { return keys_url_ == other.keys_url_; }

  // Returns whether a verified path (auth::ids_of_path) has one of the tenant's CAs.
  bool has_authority_in(std::string_view ids) const;

  // Returns "token issuer" or "CA" if clients of one tenant could authenticate at the other, or else an empty text.
  // Certificates count only `with_certificates`.
  std::string_view shared_with(const TenantTrust& other, bool with_certificates) const;

 private:
  struct Authority {
    std::string key_id;
    std::string issued_id;
    std::string subject;
    std::string issuer;  // Empty for a root.
    std::shared_ptr<X509> certificate;
  };

  static bool covers(const Authority& own, const Authority& other);
  bool has_other_networks(const TenantTrust& other) const;

  std::vector<IpNetwork> networks_;
  std::string issuer_;
  std::string keys_url_;  // In lower case, and without the scheme, the query and a last slash.
  std::set<std::string> audiences_;
  std::string expected_claim_;  // Without spaces.
  std::vector<Authority> authorities_;
  std::string selecting_rules_;  // The mapping rules, if they reject some names.
};

// Returns whether a value of `principals` has Tenant:`name` or Tenant:*.
bool lists_tenant(std::string_view principals, std::string_view name);

// Returns whether a certificate alone authenticates a client on a listener for tenants.  The arguments are the values
// of muir.tenants.listeners and listener.security.protocol.map.
bool has_certificate_logins(std::string_view tenant_listeners, std::string_view protocols);

inline constexpr std::string_view kSharedTrustRemedy =
    "Give each of the two its own networks, sasl.oauthbearer.expected.audience or expected.claim for tokens, or "
    "ssl.principal.mapping.rules for certificates. If they are meant to share their users, add Tenant:NAME of one to "
    "the principals of the other";

}  // namespace muir::server
