#include "auth/tls/trust/peer_trust.h"

#include <algorithm>

#include <openssl/err.h>

#include "auth/tls/trust/certificate_ids.h"
#include "auth/tls/trust/revocations.h"

namespace muir::auth {
namespace {

// Bound what a peer can make this process compute: each try is one check of a signature, which takes some 20 ms with
// the largest keys that OpenSSL reads.
constexpr int kTriesMax = 32;
constexpr int kSentKeyBitsMax = 8192, kSentDsaBitsMax = 3072;
constexpr std::size_t kChainMax = 10;        // As Java's.
constexpr std::size_t kSearchedPathMax = 6;  // Certificates of a path that is not sent in its order, as in Java.
constexpr long kX509Version3 = 2;

bool is_named_issuer(const X509* issuer, const X509* certificate) {
  return ::X509_NAME_cmp(::X509_get_subject_name(issuer), ::X509_get_issuer_name(certificate)) == 0;
}

// Whether the identifier of the issuer's key, or its serial number, is that of another certificate.
bool names_another_issuer(X509* certificate, X509* issuer) {
  const ASN1_OCTET_STRING* const wanted = ::X509_get0_authority_key_id(certificate);
  const ASN1_OCTET_STRING* const own = ::X509_get0_subject_key_id(issuer);
  if (wanted != nullptr && own != nullptr && ::ASN1_OCTET_STRING_cmp(wanted, own) != 0) return true;
  const ASN1_INTEGER* const serial = ::X509_get0_authority_serial(certificate);
  return serial != nullptr && ::X509_get_version(issuer) >= kX509Version3 &&
         ::ASN1_INTEGER_cmp(serial, ::X509_get0_serialNumber(issuer)) != 0;
}

// Whether `certificate` is of the host that the connection expects, if it expects one.
int check_host(X509_VERIFY_PARAM* expected, X509* certificate) {
  const char* const name = ::X509_VERIFY_PARAM_get0_host(expected, 0);
  if (name != nullptr && ::X509_check_host(certificate, name, 0, 0, nullptr) != 1) return X509_V_ERR_HOSTNAME_MISMATCH;
  const std::unique_ptr<char, decltype([](char* text) { ::OPENSSL_free(text); })> address(
      ::X509_VERIFY_PARAM_get1_ip_asc(expected));
  if (address && ::X509_check_ip_asc(certificate, address.get(), 0) != 1) return X509_V_ERR_IP_ADDRESS_MISMATCH;
  return X509_V_OK;
}

int index_of_trust() {
  static const int index = ::SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

// A server keeps the path for later checks of the connection.
int admit_path(SSL* connection, const std::string& ids) {
  if (::SSL_is_server(connection) != 1) return X509_V_OK;
  const Revocations* const revocations = Revocations::installed_in(connection);
  if (revocations != nullptr && revocations->includes_any(ids)) return X509_V_ERR_CERT_REVOKED;
  return keep_peer_ids(connection, ids) ? X509_V_OK : X509_V_ERR_OUT_OF_MEM;
}

}  // namespace

// Looks for a path from one peer's certificate to a trusted one.
class PeerTrust::Search {
 public:
  Search(const PeerTrust& trust, std::span<X509* const> chain) : trust_(trust), chain_(chain) {}

  // OpenSSL's callback for the certificates of a peer.
  static int verify_peer(X509_STORE_CTX* context, void* trust);

  int run();

 private:
  // With chains that are in order this accepts what Java accepts, and no other path is looked for.
  int find_path() {
    for (std::size_t i = 1; i < chain_.size(); ++i) {
      if (!is_named_issuer(chain_[i], chain_[i - 1])) return search();
      if (stands_for_anchor(chain_[i])) return check_in_order(chain_.first(i));
    }
    return has_named_anchor(chain_.back()) ? check_in_order(chain_) : search();
  }

  // The keys of trusted issuers may have any size: the operator has chosen them.
  bool is_signed_by_sent(X509* certificate, X509* issuer) {
    EVP_PKEY* const key = ::X509_get0_pubkey(issuer);
    if (key == nullptr) return false;
    const int bits_max = ::EVP_PKEY_get_base_id(key) == EVP_PKEY_DSA ? kSentDsaBitsMax : kSentKeyBitsMax;
    return ::EVP_PKEY_get_bits(key) <= bits_max && is_signed_by(certificate, issuer);
  }

  bool is_signed_by(X509* certificate, X509* issuer) {
    return tries_left_-- > 0 && ::X509_verify(certificate, ::X509_get0_pubkey(issuer)) == 1;
  }

  bool has_named_anchor(const X509* certificate) const {
    return std::ranges::any_of(trust_.trusted_,
                               [&](const auto& anchor) { return is_named_issuer(anchor.get(), certificate); });
  }

  // A trusted certificate, or an older or newer one of the same authority and key.
  bool stands_for_anchor(const X509* certificate) const {
    return std::ranges::any_of(trust_.trusted_, [&](const auto& anchor) {
      return ::X509_NAME_cmp(::X509_get_subject_name(anchor.get()), ::X509_get_subject_name(certificate)) == 0 &&
             ::EVP_PKEY_eq(::X509_get0_pubkey(anchor.get()), ::X509_get0_pubkey(certificate)) == 1;
    });
  }

  int check_in_order(std::span<X509* const> path) {
    for (std::size_t i = 1; i < path.size(); ++i)
      if (!is_signed_by_sent(path[i - 1], path[i])) return X509_V_ERR_CERT_SIGNATURE_FAILURE;
    return check_to_anchors(path, true);
  }

  // Tries every anchor that has the name of the issuer.
  int check_to_anchors(std::span<X509* const> path, bool heeds_identifiers) {
    X509* const last = path.back();
    int error = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    for (const CertificatePtr& anchor : trust_.trusted_) {
      if (!is_named_issuer(anchor.get(), last)) continue;
      if (heeds_identifiers && names_another_issuer(last, anchor.get())) continue;
      if (!is_signed_by(last, anchor.get()))
        error = X509_V_ERR_CERT_SIGNATURE_FAILURE;
      else if (!can_be_anchor(anchor.get()))
        error = X509_V_ERR_INVALID_CA;
      else
        error = check_path(path, anchor.get(), trust_.strength_);
      if (error != X509_V_OK) continue;
      ids_ = ids_of_path(path, anchor.get());
      break;
    }
    return error;
  }

  // The certificates came in no order, or with others between them: tries every way from one to its issuer.
  int search() {
    path_.assign(1, chain_.front());
    return extend();
  }

  int extend() {
    int error = check_to_anchors(path_, false);
    if (path_.size() == kSearchedPathMax) return error;
    for (X509* const issuer : chain_) {
      if (error == X509_V_OK) break;
      if (!is_named_issuer(issuer, path_.back()) || std::ranges::find(path_, issuer) != path_.end()) continue;
      if (!is_signed_by_sent(path_.back(), issuer)) continue;
      path_.push_back(issuer);
      error = extend();
      path_.pop_back();
    }
    return error;
  }

  const PeerTrust& trust_;
  const std::span<X509* const> chain_;
  std::vector<X509*> path_;
  std::string ids_;  // The ids of the certificates in the verified path.
  int tries_left_ = kTriesMax;
};

int PeerTrust::Search::run() {
  if (chain_.size() > kChainMax) return X509_V_ERR_CERT_CHAIN_TOO_LONG;
  X509* const own = chain_.front();
  if (std::ranges::any_of(trust_.trusted_, [&](const auto& trusted) { return ::X509_cmp(trusted.get(), own) == 0; })) {
    // Java looks at nothing else of such a certificate.
    ids_ = ids_of_path({}, own);
    const Strength strength = trust_.strength_;
    const bool is_accepted = strength == Strength::java || is_strong_enough(::X509_get0_pubkey(own), strength);
    return is_accepted ? X509_V_OK : X509_V_ERR_EE_KEY_TOO_SMALL;
  }
  const int error = check_usage(own, trust_.peer_);
  return error == X509_V_OK ? find_path() : error;
}

int PeerTrust::Search::verify_peer(X509_STORE_CTX* context, void* trust) {
  auto* const connection =
      static_cast<SSL*>(::X509_STORE_CTX_get_ex_data(context, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (void* const own = ::SSL_get_ex_data(connection, index_of_trust())) trust = own;
  if (trust == nullptr) return ::X509_verify_cert(context) == 1 ? 1 : 0;
  const STACK_OF(X509)* const sent = ::X509_STORE_CTX_get0_untrusted(context);
  std::vector<X509*> chain;
  chain.reserve(static_cast<std::size_t>(std::max(sk_X509_num(sent), 0)));
  for (int i = 0; i < sk_X509_num(sent); ++i) chain.push_back(sk_X509_value(sent, i));
  Search search(*static_cast<const PeerTrust*>(trust), chain);
  int error = chain.empty() ? X509_V_ERR_UNSPECIFIED : search.run();
  if (error == X509_V_OK) error = check_host(::X509_STORE_CTX_get0_param(context), chain.front());
  if (error == X509_V_OK) error = admit_path(connection, search.ids_);
  ::ERR_clear_error();  // Failed attempts have left errors in the queue.
  ::X509_STORE_CTX_set_error(context, error);
  return error == X509_V_OK ? 1 : 0;
}

int PeerTrust::verify(std::span<X509* const> chain) const { return Search(*this, chain).run(); }

void PeerTrust::install(SSL_CTX* context) const {
  ::SSL_CTX_set_cert_verify_callback(context, Search::verify_peer, const_cast<PeerTrust*>(this));
}

void PeerTrust::install_system_authorities(SSL_CTX* context) {
  ::SSL_CTX_set_default_verify_paths(context);
  ::SSL_CTX_set_cert_verify_callback(context, Search::verify_peer, nullptr);
}

bool PeerTrust::install(SSL* connection) const {
  const auto add_name = [&](const CertificatePtr& one) { return ::SSL_add_client_CA(connection, one.get()) == 1; };
  return std::ranges::all_of(trusted_, add_name) &&
         ::SSL_set_ex_data(connection, index_of_trust(), const_cast<PeerTrust*>(this)) == 1;
}

}  // namespace muir::auth
