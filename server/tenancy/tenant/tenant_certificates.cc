#include "server/tenancy/tenant/tenant_certificates.h"

#include <algorithm>
#include <ctime>
#include <map>
#include <span>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/base/subject_names.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/tls_context.h"
#include "server/config/files/config_text.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {
namespace {

bool name_matches_host(std::string_view name, std::string_view host) {
  const std::size_t star = name.find('*');
  if (star == std::string_view::npos || star > name.find('.')) return name == host;
  const std::string_view before = name.substr(0, star), after = name.substr(star + 1);
  return host.size() >= name.size() && host.starts_with(before) && host.ends_with(after) &&
         std::ranges::count(host, '.') == std::ranges::count(name, '.');
}

std::vector<auth::CertificatePtr> certificates_in_pem(std::string_view text) {
  auto read = text.empty() ? std::vector<auth::CertificatePtr>() : auth::read_pem_certificates(text);
  ::ERR_clear_error();
  return read ? std::move(*read) : std::vector<auth::CertificatePtr>();
}

TenantCertificates::Expiry earliest_expiry(std::span<const auth::CertificatePtr> certificates) {
  TenantCertificates::Expiry earliest;
  for (const auth::CertificatePtr& certificate : certificates)
    if (const auto expiry = auth::expiry_of(certificate.get()))
      earliest = std::min(*expiry, earliest.value_or(*expiry));
  return earliest;
}

}  // namespace

// An unused connection has just the keys that are in use, whatever the files contain by now.
CertificateNames CertificateNames::of_listener(const auth::TlsContext& context) {
  const auth::SslPtr connection = context.new_connection();
  std::vector<std::string> lists;
  for (long key = SSL_CERT_SET_FIRST; connection && SSL_set_current_cert(connection.get(), key) == 1;
       key = SSL_CERT_SET_NEXT)
    lists.push_back(join(auth::host_names(::SSL_get_certificate(connection.get())), ","));
  ::ERR_clear_error();
  return CertificateNames(to_lower(join(lists, ",")));
}

bool CertificateNames::covers(std::string_view host) const {
  const auto address = parse_ip_address(host);
  for (std::string_view rest = list_; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(','));
    const auto named = address ? parse_ip_address(name) : std::nullopt;
    if (address ? named && IN6_ARE_ADDR_EQUAL(&*named, &*address) : name_matches_host(name, host)) return true;
    rest.remove_prefix(std::min(rest.size(), name.size() + 1));
  }
  return false;
}

TenantCertificates TenantCertificates::read(std::string_view chain, std::string_view authorities) {
  const auto own = certificates_in_pem(chain);
  TenantCertificates read{CertificateNames(), earliest_expiry(own), earliest_expiry(certificates_in_pem(authorities))};
  if (own.empty()) return read;
  X509* const server = own.front().get();
  read.names = CertificateNames(to_lower(join(auth::host_names(server), ",")));
  if (std::tm start{}; ::ASN1_TIME_to_tm(::X509_get0_notBefore(server), &start) == 1)
    read.server_start = std::chrono::sys_seconds(std::chrono::seconds(::timegm(&start)));
  read.is_for_servers = (::X509_get_extended_key_usage(server) & (XKU_SSL_SERVER | XKU_ANYEKU)) != 0;
  ::ERR_clear_error();
  return read;
}

std::string issuer_of_older_list(std::string_view before, std::string_view after) {
  const auto old_lists = auth::read_pem_revocation_lists(before), new_lists = auth::read_pem_revocation_lists(after);
  ::ERR_clear_error();
  if (!old_lists || !new_lists) return {};
  std::map<std::string, bool> are_all_older;
  for (const auth::RevocationListPtr& list : *new_lists) {
    for (const auth::RevocationListPtr& old : *old_lists) {
      if (::X509_CRL_cmp(list.get(), old.get()) != 0) continue;  // It compares only the issuers.
      const std::string issuer = auth::distinguished_name(::X509_CRL_get_issuer(list.get()));
      are_all_older.try_emplace(issuer, true).first->second &=
          ::ASN1_TIME_compare(::X509_CRL_get0_lastUpdate(list.get()), ::X509_CRL_get0_lastUpdate(old.get())) == -1;
    }
  }
  for (const auto& [issuer, is_older] : are_all_older)
    if (is_older) return issuer;
  return {};
}

}  // namespace muir::server
