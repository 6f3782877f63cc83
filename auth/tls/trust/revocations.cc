#include "auth/tls/trust/revocations.h"

#include <algorithm>
#include <ctime>
#include <vector>

#include <fmt/format.h>
#include <openssl/err.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/trust/certificate_ids.h"

namespace muir::auth {
namespace {

int index_of_revocations() {
  static const int index = ::SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

bool has_signed(X509* issuer, X509_CRL* list) {
  return ::X509_NAME_cmp(::X509_get_subject_name(issuer), ::X509_CRL_get_issuer(list)) == 0 &&
         ::X509_CRL_verify(list, ::X509_get0_pubkey(issuer)) == 1;
}

// Returns `trusted`, and those of `others` that descend from them.
std::vector<X509*> possible_signers(std::span<const CertificatePtr> trusted, std::span<const CertificatePtr> others) {
  std::vector<X509*> signers;
  for (const CertificatePtr& one : trusted) signers.push_back(one.get());
  for (std::size_t i = 0; i < signers.size(); ++i) {
    for (const CertificatePtr& one : others)
      if (std::ranges::count(signers, one.get()) == 0 && has_issued(signers[i], one.get()))
        signers.push_back(one.get());
  }
  return signers;
}

// The entries of an indirect list belong to other issuers, and those of a delta list can end a revocation.
bool is_complete_and_direct(const X509_CRL* list) {
  const std::unique_ptr<ISSUING_DIST_POINT, FreeWith<ISSUING_DIST_POINT_free>> scope(
      static_cast<ISSUING_DIST_POINT*>(::X509_CRL_get_ext_d2i(list, NID_issuing_distribution_point, nullptr, nullptr)));
  return ::X509_CRL_get_ext_by_NID(list, NID_delta_crl, -1) < 0 && (!scope || scope->indirectCRL <= 0);
}

}  // namespace

TlsResult<std::shared_ptr<const Revocations>> Revocations::read(std::string_view text,
                                                                std::span<const CertificatePtr> trusted) {
  const auto lists = read_pem_revocation_lists(text);
  if (!lists) return lists.error();
  TlsResult<std::vector<CertificatePtr>> intermediates;
  if (text.find("CERTIFICATE-") != std::string_view::npos) intermediates = read_pem_certificates(text);
  if (!intermediates) return intermediates.error();
  if (lists->size() > kListsMax || intermediates->size() > kListsMax)
    return TlsError{fmt::format("there are more than {} revocation lists or certificates", kListsMax)};
  const std::vector<X509*> signers = possible_signers(trusted, *intermediates);
  auto revocations = std::make_shared<Revocations>();
  for (const RevocationListPtr& list : *lists) {
    const bool is_signed = std::ranges::any_of(signers, [&list](X509* one) { return has_signed(one, list.get()); });
    ::ERR_clear_error();
    const std::string issuer = distinguished_name(::X509_CRL_get_issuer(list.get()));
    if (!is_signed) {
      return TlsError{fmt::format(
          "the revocation list of {} is not signed by a trusted CA: remove it, or add the certificate of its "
          "intermediate CA after it",
          issuer)};
    }
    if (!is_complete_and_direct(list.get()))
      return TlsError{fmt::format("the revocation list of {} is a delta or an indirect list: use a full one", issuer)};
    revocations->add(list.get(), trusted);
  }
  ::ERR_clear_error();
  return std::shared_ptr<const Revocations>(std::move(revocations));
}

void Revocations::add(X509_CRL* list, std::span<const CertificatePtr> trusted) {
  const std::string name = distinguished_name(::X509_CRL_get_issuer(list));
  const STACK_OF(X509_REVOKED)* const entries = ::X509_CRL_get_REVOKED(list);
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i)
    ids_.insert(issued_certificate_id(name, ::X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
  // A path ends at the first trusted certificate, which its own issuer may have revoked.  A root has no such issuer.
  for (const CertificatePtr& anchor : trusted)
    if (ids_.contains(issued_certificate_id(anchor.get())) && !has_issued(anchor.get(), anchor.get()))
      ids_.insert(anchor_id(anchor.get()));
  const ASN1_TIME* const next = ::X509_CRL_get0_nextUpdate(list);
  if (next == nullptr || (next_update_ && ::ASN1_TIME_compare(next_update_.get(), next) <= 0)) return;
  next_update_.reset(::ASN1_STRING_dup(next));
  next_update_issuer_ = name;
}

bool Revocations::includes_any(std::string_view ids) const {
  for (std::size_t at = 0; at < ids.size(); at += kCertificateIdBytes)
    if (ids_.contains(ids.substr(at, kCertificateIdBytes))) return true;
  return false;
}

std::string Revocations::outdated() const {
  std::tm day{};
  if (!next_update_ || ::X509_cmp_current_time(next_update_.get()) >= 0) return {};
  ::ASN1_TIME_to_tm(next_update_.get(), &day);
  return fmt::format("the revocation list of {} expired on {}-{:02}-{:02}; it still applies, but get a newer one",
                     next_update_issuer_, day.tm_year + 1900, day.tm_mon + 1, day.tm_mday);
}

bool Revocations::install(SSL* connection, const Revocations* revocations) {
  return ::SSL_set_ex_data(connection, index_of_revocations(), const_cast<Revocations*>(revocations)) == 1;
}

const Revocations* Revocations::installed_in(const SSL* connection) {
  return static_cast<const Revocations*>(::SSL_get_ex_data(connection, index_of_revocations()));
}

}  // namespace muir::auth
