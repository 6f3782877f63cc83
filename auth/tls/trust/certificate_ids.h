#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "auth/tls/base/openssl_handles.h"

// Short ids for the certificates of a verified path.  With them a server checks an open connection against new
// revocation lists and trust stores, without keeping certificates or verifying a signature again.
namespace muir::auth {

inline constexpr std::size_t kCertificateIdBytes = 16;

// Identifies a certificate as a revocation list does.  A CA keeps its name when it gets a new key.
std::string issued_certificate_id(std::string_view issuer_name, const ASN1_INTEGER* serial_number);
std::string issued_certificate_id(const X509* certificate);

// Identifies a trusted certificate by its key, which a renewed one keeps.
std::string anchor_id(const X509* anchor);

// Returns the ids of the certificates of `path`, which begins with the peer's, and then that of `anchor`.
std::string ids_of_path(std::span<X509* const> path, const X509* anchor);

// Returns the last id of such a text.
inline std::string_view anchor_in(std::string_view ids) { return ids.substr(ids.size() - kCertificateIdBytes); }

// Keeps the ids in the session of a server, whose ticket brings them back at a resumption.  False if memory is short.
bool keep_peer_ids(SSL* connection, std::string_view ids);

// Returns them, or an empty text if the peer has no certificate that a trust store has verified.
std::string peer_ids(const SSL* connection);

}  // namespace muir::auth
