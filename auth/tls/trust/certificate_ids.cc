#include "auth/tls/trust/certificate_ids.h"

#include <openssl/sha.h>

#include "auth/tls/base/distinguished_name.h"

namespace muir::auth {
namespace {

std::string_view octets_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(::ASN1_STRING_length(text))};
}

std::string short_id_of(const std::string& text) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  ::SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest);
  return {reinterpret_cast<const char*>(digest), kCertificateIdBytes};
}

}  // namespace

std::string issued_certificate_id(std::string_view issuer_name, const ASN1_INTEGER* serial_number) {
  const std::string_view serial = octets_of(serial_number);
  return short_id_of((std::to_string(serial.size()) + ':').append(serial).append(issuer_name));
}

std::string issued_certificate_id(const X509* certificate) {
  return issued_certificate_id(distinguished_name(::X509_get_issuer_name(certificate)),
                               ::X509_get0_serialNumber(certificate));
}

std::string anchor_id(const X509* anchor) {
  return short_id_of(std::string("anchor:").append(octets_of(::X509_get0_pubkey_bitstr(anchor))));
}

std::string ids_of_path(std::span<X509* const> path, const X509* anchor) {
  std::string ids;
  for (const X509* const one : path) ids += issued_certificate_id(one);
  return ids + anchor_id(anchor);
}

bool keep_peer_ids(SSL* connection, std::string_view ids) {
  return ::SSL_SESSION_set1_ticket_appdata(::SSL_get_session(connection), ids.data(), ids.size()) == 1;
}

std::string peer_ids(const SSL* connection) {
  SSL_SESSION* const session = ::SSL_get_session(connection);
  void* ids = nullptr;
  std::size_t size = 0;
  if (session == nullptr || ::SSL_SESSION_get0_ticket_appdata(session, &ids, &size) != 1 || size == 0) return {};
  return {static_cast<const char*>(ids), size};
}

}  // namespace muir::auth
