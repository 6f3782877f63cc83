#include "server/config/tenant_trust.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/trust/certificate_ids.h"
#include "auth/tls/trust/principal_mapper.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

// Rules that map one of these names map the clients of any tenant.
bool selects_names(std::string_view rules) {
  constexpr const char* kAnyNames[] = {"CN=x",          "CN=x,OU=x",          "CN=x,O=x",
                                       "CN=x,OU=x,O=x", "CN=x,OU=x,O=x,C=xx", "CN=x,OU=x,O=x,L=x,ST=x,C=xx"};
  const auto mapper = auth::PrincipalMapper::parse(rules);
  return mapper && std::ranges::none_of(kAnyNames, [&](const char* name) { return mapper->user_of(name).has_value(); });
}

}  // namespace

TenantTrust::TenantTrust(const ConfigMap& settings) {
  const auto value = [&settings](std::string_view key) {
    const auto found = settings.find(key);
    return found == settings.end() ? std::string_view() : trim(found->second);
  };
  for (const std::string& text : split_list(value("networks")))
    if (const auto network = IpNetwork::parse(text)) networks_.push_back(*network);
  issuer_ = value("sasl.oauthbearer.expected.issuer");
  std::string_view url = value("sasl.oauthbearer.jwks.endpoint.url");
  url = url.substr(0, url.find_first_of("?#"));
  if (url.ends_with('/')) url.remove_suffix(1);
  keys_url_ = to_lower(url.substr(url.find(':') + 1));
  for (std::string& audience : split_list(value("sasl.oauthbearer.expected.audience")))
    audiences_.insert(std::move(audience));
  expected_claim_ = value("sasl.oauthbearer.expected.claim");
  std::erase(expected_claim_, ' ');
  if (const std::string_view rules = value("ssl.principal.mapping.rules"); !rules.empty() && selects_names(rules))
    selecting_rules_ = rules;
  if (value("ssl.truststore.certificates").empty()) return;
  auto certificates = auth::read_pem_certificates(value("ssl.truststore.certificates"));
  ::ERR_clear_error();
  if (!certificates) return;
  for (auth::CertificatePtr& one : *certificates) {
    Authority authority{auth::anchor_id(one.get()), auth::issued_certificate_id(one.get()),
                        auth::distinguished_name(::X509_get_subject_name(one.get())),
                        auth::distinguished_name(::X509_get_issuer_name(one.get())), std::move(one)};
    if (authority.issuer == authority.subject) authority.issuer.clear();
    authorities_.push_back(std::move(authority));
  }
}

bool TenantTrust::covers(const Authority& own, const Authority& other) {
  if (own.key_id == other.key_id) return true;
  if (other.issuer.empty() || other.issuer != own.subject) return false;
  const bool has_issued = ::X509_verify(other.certificate.get(), ::X509_get0_pubkey(own.certificate.get())) == 1;
  ::ERR_clear_error();
  return has_issued;
}

bool TenantTrust::has_other_networks(const TenantTrust& other) const {
  const auto is_shared = [&other](const IpNetwork& own) {
    return std::ranges::any_of(other.networks_, [&own](const IpNetwork& its) { return own.overlaps(its); });
  };
  return !networks_.empty() && !other.networks_.empty() && std::ranges::none_of(networks_, is_shared);
}

bool TenantTrust::accepts_tokens_of(const TenantTrust& other) const {
  if (issuer_.empty() || issuer_ != other.issuer_) return false;
  if (!expected_claim_.empty() && expected_claim_ != other.expected_claim_) return false;
  const auto is_shared = [&other](const std::string& audience) { return other.audiences_.contains(audience); };
  return std::ranges::any_of(audiences_, is_shared) && !has_other_networks(other);
}

bool TenantTrust::accepts_certificates_of(const TenantTrust& other) const {
  if (!selecting_rules_.empty() && selecting_rules_ != other.selecting_rules_) return false;
  const auto is_shared = [&other](const Authority& own) {
    return std::ranges::any_of(other.authorities_, [&own](const Authority& its) { return covers(own, its); });
  };
  return std::ranges::any_of(authorities_, is_shared) && !has_other_networks(other);
}

bool TenantTrust::has_authority_in(std::string_view ids) const {
  for (; ids.size() >= auth::kCertificateIdBytes; ids.remove_prefix(auth::kCertificateIdBytes)) {
    const std::string_view id = ids.substr(0, auth::kCertificateIdBytes);
    const auto is_named = [id](const Authority& own) { return id == own.key_id || id == own.issued_id; };
    if (std::ranges::any_of(authorities_, is_named)) return true;
  }
  return false;
}

std::string_view TenantTrust::shared_with(const TenantTrust& other, bool with_certificates) const {
  if (has_same_keys_url(other) && (accepts_tokens_of(other) || other.accepts_tokens_of(*this))) return "token issuer";
  return with_certificates && (accepts_certificates_of(other) || other.accepts_certificates_of(*this)) ? "CA" : "";
}

bool lists_tenant(std::string_view principals, std::string_view name) {
  while (!principals.empty()) {
    const std::size_t end = std::min(principals.find(';'), principals.size());
    const std::string_view one = trim(principals.substr(0, end));
    for (const std::string_view listed : {name, std::string_view("*")})
      if (one == fmt::format("{}:{}", kTenantPrincipalType, listed)) return true;
    principals.remove_prefix(std::min(end + 1, principals.size()));
  }
  return false;
}

bool has_certificate_logins(std::string_view tenant_listeners, std::string_view protocols) {
  std::string mapped = to_upper(protocols);
  std::erase(mapped, ' ');
  const std::vector<std::string> entries = split_list(mapped);
  const auto is_ssl = [&entries](const std::string& name) { return std::ranges::count(entries, name + ":SSL") > 0; };
  return std::ranges::any_of(split_list(to_upper(tenant_listeners)), is_ssl);
}

}  // namespace muir::server
