#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "server/config/listeners/ip_network.h"
#include "server/config/listeners/sasl_listener.h"

namespace muir::auth {
class TlsCredentials;
}

namespace muir::server {

struct TenantCertificates;
class TenantTrust;

// The certificates, the OAuth issuer and the networks of one tenant (docs/features/tenant-security.md).  Certificates
// and the issuer's keys are loaded for the first client, so keep the object while its keys stay the same.
// Used from every shard.
struct TenantSecurity {
  using Credentials = ConfigResult<std::shared_ptr<const auth::TlsCredentials>>;

  static constexpr std::size_t kValueBytesMax = 32'000;

  static bool has_key(std::string_view key);
  // Returns whether the value of this key must never be shown.
  static bool is_secret(std::string_view key);
  // Reads no certificate.  No error of this class contains a private key.
  static ConfigResult<TenantSecurity> parse(const ConfigMap& keys);

  // Makes the checks that are too costly for parse().  Called when the operator changes one of the keys.
  ConfigResult<> check() const;

  const ConfigMap& keys() const { return keys_; }

  // Returns whether the setting `networks` allows a client with this IP address.
  bool allows_address(std::string_view address) const;

  // Returns whether the tenant has a server certificate or client CAs.
  bool has_credentials() const { return credentials_ != nullptr; }
  // These two need has_credentials().  Call the second one on a pool until the first one returns true.
  bool has_loaded_credentials() const;
  const Credentials& credentials() const;
  // Also needs has_credentials().  The first call takes about 1 ms for each certificate.
  const TenantCertificates& certificates() const;

  // The first call takes as long.
  const TenantTrust& trust() const;

  // Returns whether the setting ssl.crl revokes one of these certificates (auth::CertificateIds).  The first call may
  // load the credentials.  If they cannot be loaded, every certificate counts as revoked.
  bool revokes(std::string_view certificates) const;
  // Returns a warning if a list of ssl.crl is past its next update, or an empty text.
  std::string outdated_revocations() const;

  // Returns null if the tenant has no issuer.
  const SaslListenerConfig::OAuth* issuer() const { return issuer_.get(); }

  // Return digests of the settings by which client certificates and tokens are verified.  Empty if there are none.
  const std::string& authorities_digest() const { return authorities_digest_; }
  const std::string& issuer_digest() const { return issuer_digest_; }

 private:
  struct LazyCredentials;
  struct LazyTrust;

  std::string_view value(std::string_view key) const;
  ConfigResult<> read_issuer();
  Credentials load_credentials() const;

  ConfigMap keys_;
  std::vector<IpNetwork> networks_;  // Empty: all.
  std::shared_ptr<LazyCredentials> credentials_;
  std::shared_ptr<LazyTrust> trust_;
  std::shared_ptr<const SaslListenerConfig::OAuth> issuer_;
  std::string authorities_digest_;
  std::string issuer_digest_;
};

}  // namespace muir::server
