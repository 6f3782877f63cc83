#include "server/tenancy/tenant/tenant_security.h"

#include <algorithm>
#include <atomic>
#include <initializer_list>
#include <mutex>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "auth/sasl/digest.h"
#include "auth/tls/stores/trusted_pem.h"
#include "auth/tls/tls_credentials.h"
#include "server/config/files/config_text.h"
#include "server/config/tenant_trust.h"
#include "server/tenancy/tenant/tenant_certificates.h"

namespace muir::server {
namespace {

constexpr std::string_view kNetworksKey = "networks";
constexpr std::string_view kPrivateKeyKey = "ssl.keystore.key";
constexpr std::string_view kChainKey = "ssl.keystore.certificate.chain";
constexpr std::string_view kAuthoritiesKey = "ssl.truststore.certificates";
constexpr std::string_view kRevocationsKey = "ssl.crl";
constexpr std::string_view kClientAuthKey = "ssl.client.auth";
constexpr std::string_view kMappingRulesKey = "ssl.principal.mapping.rules";
constexpr std::string_view kJwksUrlKey = "sasl.oauthbearer.jwks.endpoint.url";
constexpr std::string_view kIssuerKey = "sasl.oauthbearer.expected.issuer";
constexpr std::string_view kAudienceKey = "sasl.oauthbearer.expected.audience";
constexpr std::string_view kAudienceClaimKey = "sasl.oauthbearer.audience.claim.name";
constexpr std::string_view kIssuerAuthoritiesKey = "sasl.oauthbearer.ssl.truststore.certificates";
constexpr std::string_view kExpectedClaimKey = "sasl.oauthbearer.expected.claim";
constexpr std::string_view kSubjectClaimKey = "sasl.oauthbearer.sub.claim.name";

constexpr std::string_view kTenantSecurityKeys[] = {
    kNetworksKey,          kPrivateKeyKey, kChainKey,    kAuthoritiesKey,   kClientAuthKey,   kMappingRulesKey,
    kJwksUrlKey,           kIssuerKey,     kAudienceKey, kExpectedClaimKey, kSubjectClaimKey, kAudienceClaimKey,
    kIssuerAuthoritiesKey, kRevocationsKey};

// The first key of a pair needs the second.  Many customers of an identity provider share its signing keys, so the
// issuer and the audience are required.
constexpr std::pair<std::string_view, std::string_view> kNeededSecurityKeys[] = {
    {kPrivateKeyKey, kChainKey},         {kChainKey, kPrivateKeyKey},      {kClientAuthKey, kAuthoritiesKey},
    {kMappingRulesKey, kAuthoritiesKey}, {kJwksUrlKey, kIssuerKey},        {kJwksUrlKey, kAudienceKey},
    {kIssuerKey, kJwksUrlKey},           {kAudienceKey, kJwksUrlKey},      {kExpectedClaimKey, kJwksUrlKey},
    {kSubjectClaimKey, kJwksUrlKey},     {kAudienceClaimKey, kJwksUrlKey}, {kIssuerAuthoritiesKey, kJwksUrlKey},
    {kRevocationsKey, kAuthoritiesKey}};

// Kafka's defaults.
constexpr auth::KeyRing::Intervals kIssuerIntervals{std::chrono::hours(1), std::chrono::seconds(10)};

ConfigError invalid_security(std::string_view key, std::string_view why) {
  return invalid_config(fmt::format("Invalid value for {}: {}", key, why));
}

ConfigResult<> check_security_setting(std::string_view key, std::string_view value) {
  if (std::ranges::count(kTenantSecurityKeys, key) == 0)
    return unknown_setting(fmt::format("Unknown setting {} of a tenant. Its security settings are {}", key,
                                       fmt::join(kTenantSecurityKeys, ", ")));
  if (value.empty()) return invalid_security(key, "it is empty; unset the key instead");
  if (value.size() > TenantSecurity::kValueBytesMax)
    return invalid_security(key, fmt::format("it has more than {} bytes", TenantSecurity::kValueBytesMax));
  if (key != kPrivateKeyKey && value.find("PRIVATE KEY") != std::string_view::npos)
    return invalid_security(key, "it contains a private key, which belongs only in ssl.keystore.key");
  return {};
}

std::optional<auth::TlsSettings::ClientAuth> parse_client_auth(std::string_view text) {
  if (text == "required") return auth::TlsSettings::ClientAuth::required;
  if (text == "requested") return auth::TlsSettings::ClientAuth::requested;
  return std::nullopt;
}

std::string digest_of_values(std::initializer_list<std::string_view> values) {
  std::string text;
  for (const std::string_view value : values) text += fmt::format("{}:{}", value.size(), value);
  return std::string(as_text(auth::hash(auth::Digest::sha_256, as_bytes(text))));
}

}  // namespace

struct TenantSecurity::LazyCredentials {
  std::mutex loading;
  std::atomic<bool> is_loaded{false};
  Credentials loaded;
  std::once_flag reading;
  TenantCertificates certificates;
};

struct TenantSecurity::LazyTrust {
  std::once_flag reading;
  std::optional<TenantTrust> read;
};

bool TenantSecurity::has_key(std::string_view key) {
  return key == kNetworksKey || key.starts_with("ssl.") || key.starts_with("sasl.");
}

bool TenantSecurity::is_secret(std::string_view key) { return key == kPrivateKeyKey; }

ConfigResult<TenantSecurity> TenantSecurity::parse(const ConfigMap& keys) {
  for (const auto& [key, text] : keys)
    if (auto checked = check_security_setting(key, text); !checked) return checked.error();
  for (const auto& [key, needed] : kNeededSecurityKeys)
    if (keys.contains(key) && !keys.contains(needed))
      return invalid_config(fmt::format("The setting {} of a tenant needs {}", key, needed));
  TenantSecurity security;
  security.keys_ = keys;
  security.trust_ = std::make_shared<LazyTrust>();
  for (const std::string& text : split_list(security.value(kNetworksKey))) {
    const auto network = IpNetwork::parse(text);
    if (!network) return invalid_value(kNetworksKey, text, "Expected an IP address, or a network such as 192.0.2.0/24");
    security.networks_.push_back(*network);
  }
  const std::string_view client_auth = security.value(kClientAuthKey);
  if (keys.contains(kClientAuthKey) && !parse_client_auth(client_auth))
    return invalid_security(kClientAuthKey, "it must be required or requested");
  const bool has_authorities = keys.contains(kAuthoritiesKey);
  if (has_authorities)
    security.authorities_digest_ =
        digest_of_values({security.value(kAuthoritiesKey), client_auth, security.value(kMappingRulesKey)});
  if (has_authorities || keys.contains(kPrivateKeyKey)) security.credentials_ = std::make_shared<LazyCredentials>();
  if (auto read = security.read_issuer(); !read) return read.error();
  return security;
}

std::string_view TenantSecurity::value(std::string_view key) const {
  const auto found = keys_.find(key);
  return found == keys_.end() ? std::string_view() : std::string_view(found->second);
}

ConfigResult<> TenantSecurity::read_issuer() {
  const std::string_view url = value(kJwksUrlKey), claim = value(kExpectedClaimKey);
  if (url.empty()) return {};
  // The setting arrives in a request, and a request must not make a broker read its files (CVE-2025-27817).
  if (!url.starts_with("https://") && !url.starts_with("http://"))
    return invalid_security(kJwksUrlKey, "it must begin with https:// or http://");
  const std::string_view authorities = value(kIssuerAuthoritiesKey), audience_claim = trim(value(kAudienceClaimKey));
  if (!authorities.empty() && !url.starts_with("https://"))
    return invalid_security(kIssuerAuthoritiesKey, "it has no effect unless the URL of the keys begins with https://");
  auth::JwtRules rules;
  if (keys_.contains(kAudienceClaimKey)) rules.audience_claim = audience_claim;
  if (rules.audience_claim.empty() || rules.audience_claim == "iss" || rules.audience_claim == "token_use" ||
      rules.audience_claim == "typ")
    return invalid_security(kAudienceClaimKey, "it must name a claim that differs between the clients of the issuer");
  rules.issuer = value(kIssuerKey);
  rules.audiences = split_list(value(kAudienceKey));
  if (std::ranges::count(rules.audiences, std::string()) > 0)
    return invalid_security(kAudienceKey, "an audience is empty");
  if (keys_.contains(kSubjectClaimKey)) rules.subject_claim = value(kSubjectClaimKey);
  if (!claim.empty()) {
    const std::size_t equals = claim.find('=');
    if (equals == 0 || equals >= claim.size() - 1) return invalid_security(kExpectedClaimKey, "it must be NAME=VALUE");
    rules.expected_claim.emplace(trim(claim.substr(0, equals)), trim(claim.substr(equals + 1)));
  }
  issuer_digest_ = digest_of_values(
      {url, value(kIssuerKey), value(kAudienceKey), claim, rules.subject_claim, rules.audience_claim, authorities});
  issuer_ = std::make_shared<const SaslListenerConfig::OAuth>(SaslListenerConfig::OAuth{
      std::string(url), std::move(rules), std::make_shared<auth::KeyRing>(kIssuerIntervals), std::string(authorities)});
  return {};
}

// The result is not kept, because most tenants are idle.
ConfigResult<> TenantSecurity::check() const {
  if (issuer_ != nullptr && !issuer_->trusted_pem.empty()) {
    const auto read = auth::read_trusted_pem({"PEM", std::nullopt, std::nullopt, issuer_->trusted_pem});
    if (!read || read->empty()) return invalid_security(kIssuerAuthoritiesKey, "it must be certificates as PEM");
  }
  if (!has_credentials()) return {};
  if (const Credentials loaded = load_credentials(); !loaded) return loaded.error();
  return {};
}

bool TenantSecurity::allows_address(std::string_view address) const {
  if (networks_.empty()) return true;
  const auto parsed = parse_ip_address(address.substr(0, address.find('%')));  // Without the zone of IPv6.
  return parsed && std::ranges::any_of(networks_, [&](const IpNetwork& network) { return network.contains(*parsed); });
}

TenantSecurity::Credentials TenantSecurity::load_credentials() const {
  auto created = auth::TlsCredentials::create({value(kPrivateKeyKey), value(kChainKey), value(kAuthoritiesKey),
                                               value(kMappingRulesKey), parse_client_auth(value(kClientAuthKey)),
                                               value(kRevocationsKey)});
  if (!created) return invalid_config(created.error().message);
  return std::move(*created);
}

const TenantCertificates& TenantSecurity::certificates() const {
  const auto read = [this] {
    credentials_->certificates = TenantCertificates::read(value(kChainKey), value(kAuthoritiesKey));
  };
  std::call_once(credentials_->reading, read);
  return credentials_->certificates;
}

const TenantTrust& TenantSecurity::trust() const {
  std::call_once(trust_->reading, [this] { trust_->read.emplace(keys_); });
  return *trust_->read;
}

bool TenantSecurity::revokes(std::string_view certificates) const {
  if (certificates.empty() || !keys_.contains(kRevocationsKey)) return false;
  const Credentials& loaded = credentials();
  return !loaded || (*loaded)->revocations()->includes_any(certificates);
}

std::string TenantSecurity::outdated_revocations() const {
  if (!keys_.contains(kRevocationsKey)) return {};
  const Credentials& loaded = credentials();
  return loaded ? (*loaded)->revocations()->outdated() : loaded.error().message;
}

bool TenantSecurity::has_loaded_credentials() const { return credentials_->is_loaded; }

const TenantSecurity::Credentials& TenantSecurity::credentials() const {
  const std::lock_guard lock(credentials_->loading);
  if (!credentials_->is_loaded) credentials_->loaded = load_credentials();
  credentials_->is_loaded = true;
  return credentials_->loaded;
}

}  // namespace muir::server
