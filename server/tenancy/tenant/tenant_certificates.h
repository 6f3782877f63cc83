#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muir::auth {
class TlsContext;
}

namespace muir::server {

// The host names and IP addresses for which clients accept a server certificate.  A value.
class CertificateNames {
 public:
  // `list` is comma-separated, in lower case.
  explicit CertificateNames(std::string list = "") : list_(std::move(list)) {}

  // Returns the names of all keys of a listener.
  static CertificateNames of_listener(const auth::TlsContext& context);

  // `host` is in lower case.  A `*` in the first label of a name stands for any part of one label.
  bool covers(std::string_view host) const;

  const std::string& list() const { return list_; }
  bool operator==(const CertificateNames&) const = default;

 private:
  std::string list_;
};

// What the operator has to know about the certificates in the settings of a tenant.
struct TenantCertificates {
  using Expiry = std::optional<std::chrono::sys_seconds>;  // The earliest one.  Absent without such certificates.

  // Both are PEM.  A text that is empty or invalid has no certificates.
  static TenantCertificates read(std::string_view chain, std::string_view authorities);

  CertificateNames names;
  Expiry server_expiry;
  Expiry authority_expiry;
  std::chrono::sys_seconds server_start{};  // From when the server's own certificate is valid.
  bool is_for_servers = true;               // By its extended key usage.
};

// Compares two texts with revocation lists.  Returns the name of a CA whose lists in `after` are all older than those
// in `before`, or an empty text.
std::string issuer_of_older_list(std::string_view before, std::string_view after);

}  // namespace muir::server
