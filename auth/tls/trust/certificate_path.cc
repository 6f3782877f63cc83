#include "auth/tls/trust/certificate_path.h"

#include <algorithm>
#include <vector>

#include <openssl/err.h>

#include "auth/tls/base/openssl_handles.h"

namespace muir::auth {
namespace {

constexpr int kBitsMin = 1024;  // Of RSA, DSA.
constexpr int kEcBitsMin = 224;
constexpr int kStrictSecurityBits = 112;
constexpr int kJavaSecurityBits = 80;
constexpr long kVersion3 = 2;  // As the field has it.

using NameConstraintsPtr = std::unique_ptr<NAME_CONSTRAINTS, FreeWith<NAME_CONSTRAINTS_free>>;
using NetscapeTypePtr = std::unique_ptr<ASN1_BIT_STRING, FreeWith<ASN1_BIT_STRING_free>>;

// Extensions that this file checks, or that need no check.  Any other one that is critical refuses the certificate.
bool is_known(const X509_EXTENSION* extension) {
  switch (::OBJ_obj2nid(::X509_EXTENSION_get_object(const_cast<X509_EXTENSION*>(extension)))) {
    case NID_basic_constraints:
    case NID_key_usage:
    case NID_ext_key_usage:
    case NID_subject_alt_name:
    case NID_name_constraints:
    case NID_certificate_policies:
    case NID_policy_mappings:
    case NID_policy_constraints:
    case NID_inhibit_any_policy:
      return true;
    default:
      return false;
  }
}

int check_extensions(X509* certificate) {
  if ((::X509_get_extension_flags(certificate) & EXFLAG_INVALID) != 0) return X509_V_ERR_INVALID_EXTENSION;
  for (int i = 0; i < ::X509_get_ext_count(certificate); ++i) {
    const X509_EXTENSION* const extension = ::X509_get_ext(certificate, i);
    if (::X509_EXTENSION_get_critical(extension) != 0 && !is_known(extension))
      return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
  }
  return X509_V_OK;
}

int check_dates(const X509* certificate) {
  if (::X509_cmp_current_time(::X509_get0_notBefore(certificate)) >= 0) return X509_V_ERR_CERT_NOT_YET_VALID;
  if (::X509_cmp_current_time(::X509_get0_notAfter(certificate)) <= 0) return X509_V_ERR_CERT_HAS_EXPIRED;
  return X509_V_OK;
}

int check_strength(X509* certificate, Strength strength) {
  if (!is_strong_enough(::X509_get0_pubkey(certificate), strength)) return X509_V_ERR_EE_KEY_TOO_SMALL;
  int digest = NID_undef, bits = 0;
  if (::X509_get_signature_info(certificate, &digest, nullptr, &bits, nullptr) != 1) return X509_V_ERR_CA_MD_TOO_WEAK;
  const bool is_strong =
      strength == Strength::strict ? bits >= kStrictSecurityBits : bits >= kJavaSecurityBits || digest == NID_sha1;
  return is_strong ? X509_V_OK : X509_V_ERR_CA_MD_TOO_WEAK;
}

bool is_self_issued(const X509* certificate) {
  return ::X509_NAME_cmp(::X509_get_subject_name(certificate), ::X509_get_issuer_name(certificate)) == 0;
}

// What the certificates nearer to the anchor permit to those below.
struct Permitted {
  long intermediates = 0;  // How many may still follow.
  std::vector<NameConstraintsPtr> names;

  int check_names(X509* certificate, bool is_own) const {
    for (const NameConstraintsPtr& constraints : names) {
      int error = ::NAME_CONSTRAINTS_check(certificate, constraints.get());
      // Without alternative names the common name may be that of a host.
      if (error == X509_V_OK && is_own && ::X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0)
        error = ::NAME_CONSTRAINTS_check_CN(certificate, constraints.get());
      if (error != X509_V_OK) return error;
    }
    return X509_V_OK;
  }

  // Takes over what an intermediate certificate says.
  int descend(X509* certificate, bool self_issued) {
    if (::X509_check_ca(certificate) != 1) return X509_V_ERR_INVALID_CA;
    if (!self_issued && intermediates-- <= 0) return X509_V_ERR_PATH_LENGTH_EXCEEDED;
    const long length = ::X509_get_pathlen(certificate);
    if (length >= 0) intermediates = std::min(intermediates, length);
    NameConstraintsPtr constraints(
        static_cast<NAME_CONSTRAINTS*>(::X509_get_ext_d2i(certificate, NID_name_constraints, nullptr, nullptr)));
    if (constraints) names.push_back(std::move(constraints));
    return X509_V_OK;
  }
};

int check_policies(std::span<X509* const> path, X509* anchor) {
  const std::unique_ptr<STACK_OF(X509), decltype([](STACK_OF(X509) * s) { sk_X509_free(s); })> chain(
      sk_X509_new_null());
  for (X509* const certificate : path) sk_X509_push(chain.get(), certificate);
  sk_X509_push(chain.get(), anchor);
  const std::unique_ptr<STACK_OF(ASN1_OBJECT), decltype([](STACK_OF(ASN1_OBJECT) * s) { sk_ASN1_OBJECT_free(s); })>
      wanted(sk_ASN1_OBJECT_new_null());
  sk_ASN1_OBJECT_push(wanted.get(), ::OBJ_nid2obj(NID_any_policy));
  X509_POLICY_TREE* tree = nullptr;
  int is_explicit = 0;
  const int result = ::X509_policy_check(&tree, &is_explicit, chain.get(), wanted.get(), 0);
  ::X509_policy_tree_free(tree);
  return result > 0 ? X509_V_OK : X509_V_ERR_NO_EXPLICIT_POLICY;
}

// An old extension; its first bit is for clients, its second for servers.
bool has_netscape_type(const X509* certificate, Peer peer) {
  const NetscapeTypePtr type(
      static_cast<ASN1_BIT_STRING*>(::X509_get_ext_d2i(certificate, NID_netscape_cert_type, nullptr, nullptr)));
  return !type || ::ASN1_BIT_STRING_get_bit(type.get(), peer == Peer::client ? 0 : 1) != 0;
}

}  // namespace

bool is_strong_enough(EVP_PKEY* key, Strength strength) {
  if (key == nullptr) return false;
  if (strength == Strength::strict) return ::EVP_PKEY_get_security_bits(key) >= kStrictSecurityBits;
  switch (::EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_RSA:
    case EVP_PKEY_RSA_PSS:
    case EVP_PKEY_DSA:
      return ::EVP_PKEY_get_bits(key) >= kBitsMin;
    case EVP_PKEY_EC:
      return ::EVP_PKEY_get_bits(key) >= kEcBitsMin;
    default:
      return ::EVP_PKEY_get_security_bits(key) >= kStrictSecurityBits;
  }
}

bool can_be_anchor(X509* certificate) {
  return ::X509_get_version(certificate) < kVersion3 || ::X509_check_ca(certificate) == 1;
}

int check_usage(X509* certificate, Peer peer) {
  const bool is_client = peer == Peer::client;
  // Servers may also decrypt instead of signing, which depends on the cipher suite.  Without an extension all bits are
  // set.
  const std::uint32_t usages = is_client ? KU_DIGITAL_SIGNATURE : KU_DIGITAL_SIGNATURE | KU_KEY_ENCIPHERMENT;
  const std::uint32_t purposes = XKU_ANYEKU | (is_client ? XKU_SSL_CLIENT : XKU_SSL_SERVER | XKU_SGC);
  const bool is_permitted = (::X509_get_key_usage(certificate) & usages) != 0 &&
                            (::X509_get_extended_key_usage(certificate) & purposes) != 0 &&
                            has_netscape_type(certificate, peer);
  return is_permitted ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

int check_path(std::span<X509* const> path, X509* anchor, Strength strength) {
  if (!is_strong_enough(::X509_get0_pubkey(anchor), strength)) return X509_V_ERR_CA_KEY_TOO_SMALL;
  Permitted permitted{static_cast<long>(path.size()), {}};
  for (std::size_t i = path.size(); i-- > 0;) {
    X509* const certificate = path[i];
    const bool is_own = i == 0, self_issued = is_self_issued(certificate);
    int error = check_extensions(certificate);
    if (error == X509_V_OK) error = check_dates(certificate);
    if (error == X509_V_OK) error = check_strength(certificate, strength);
    if (error == X509_V_OK && (is_own || !self_issued)) error = permitted.check_names(certificate, is_own);
    if (error == X509_V_OK && !is_own) error = permitted.descend(certificate, self_issued);
    if (error != X509_V_OK) return error;
  }
  return check_policies(path, anchor);
}

}  // namespace muir::auth
