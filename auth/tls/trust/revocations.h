#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/base/tls_error.h"

namespace muir::auth {

// The certificates that some certificate revocation lists (CRLs, RFC 5280) name.  A CA without a list has revoked
// nothing, and a list applies whatever its dates are (ADR 135).  Immutable; used from every shard.
class Revocations {
 public:
  static constexpr std::size_t kListsMax = 100;  // Also limits the certificates of intermediate CAs beside them.

  // Reads PEM text with at least one list.  Each must be signed by one of `trusted`, or by an intermediate CA below
  // them whose certificate is in the text too.  Verifies signatures, so it takes about 1 ms for each list.
  static TlsResult<std::shared_ptr<const Revocations>> read(std::string_view text,
                                                            std::span<const CertificatePtr> trusted);

  // Returns whether one of these certificates is revoked.  `ids` come from ids_of_path().
  bool includes_any(std::string_view ids) const;

  // Returns a sentence about the first list whose next update is past, or an empty text.
  std::string outdated() const;

  // Makes the handshake of a server reject a revoked path.  This outlives it.  Returns false if memory is short.
  static bool install(SSL* connection, const Revocations* revocations);
  static const Revocations* installed_in(const SSL* connection);

 private:
  void add(X509_CRL* list, std::span<const CertificatePtr> trusted);

  std::set<std::string, std::less<>> ids_;
  std::unique_ptr<ASN1_TIME, FreeWith<ASN1_TIME_free>> next_update_;  // The earliest; null if no list has one.
  std::string next_update_issuer_;
};

}  // namespace muir::auth
