#pragma once

#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include <openssl/conf.h>
#include <openssl/x509v3.h>

#include "auth/tls/base/openssl_handles.h"

namespace muir::auth {

// For tests: a new certificate and its key.
struct TestCertificate {
  KeyPtr key;
  CertificatePtr certificate;
};

struct TestCertificateOptions {
  // Pairs of an extension's NID and its value, written as in openssl.cnf.
  std::vector<std::pair<int, std::string>> extensions;
  int from_days = -1;
  int to_days = 30;
  const EVP_MD* digest = ::EVP_sha256();
  int version = 3;
  long serial = 1;
};

inline KeyPtr make_ec_key() { return KeyPtr(::EVP_EC_gen("P-256")); }

inline KeyPtr share(const KeyPtr& key) {
  ::EVP_PKEY_up_ref(key.get());
  return KeyPtr(key.get());
}

// Issued by `issuer`, or by itself if that is null.
inline TestCertificate make_certificate(const std::string& common_name, const TestCertificate* issuer,
                                        const TestCertificateOptions& options = {}, KeyPtr key = make_ec_key()) {
  constexpr long kDay = 24 * 60 * 60;
  CertificatePtr made(::X509_new());
  X509* const x = made.get();
  ::X509_set_version(x, options.version - 1);
  ::ASN1_INTEGER_set(::X509_get_serialNumber(x), options.serial);
  ::X509_gmtime_adj(::X509_getm_notBefore(x), options.from_days * kDay);
  ::X509_gmtime_adj(::X509_getm_notAfter(x), options.to_days * kDay);
  ::X509_NAME_add_entry_by_txt(::X509_get_subject_name(x), "CN", MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0);
  X509* const issuing = issuer != nullptr ? issuer->certificate.get() : x;
  ::X509_set_issuer_name(x, ::X509_get_subject_name(issuing));
  ::X509_set_pubkey(x, key.get());
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuing, x, nullptr, nullptr, 0);
  const std::unique_ptr<CONF, FreeWith<NCONF_free>> no_sections(::NCONF_new(nullptr));
  ::X509V3_set_nconf(&context, no_sections.get());
  for (const auto& [nid, value] : options.extensions) {
    X509_EXTENSION* const extension = ::X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str());
    if (extension == nullptr) std::abort();  // A mistake in the test.
    ::X509_add_ext(x, extension, -1);
    ::X509_EXTENSION_free(extension);
  }
  ::X509_sign(x, issuer != nullptr ? issuer->key.get() : key.get(), options.digest);
  // Parses the finished bytes: the object above has caches that OpenSSL filled too early.
  unsigned char* der = nullptr;
  const int size = ::i2d_X509(x, &der);
  const unsigned char* at = der;
  CertificatePtr read(::d2i_X509(nullptr, &at, size));
  ::OPENSSL_free(der);
  return {std::move(key), std::move(read)};
}

}  // namespace muir::auth
