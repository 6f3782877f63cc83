#include "server/net/listener_tls.h"

#include <fmt/format.h>

#include "auth/tls/stores/stores.h"
#include "auth/tls/trust/certificate_ids.h"
#include "server/config/files/config_text.h"
#include "server/config/listener_values.h"
#include "server/runtime/log.h"
#include "server/transport/kernel_tls.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

using auth::TlsSettings;

TlsSettings::ClientAuth to_client_auth(std::string_view text) {
  if (text == "required") return TlsSettings::ClientAuth::required;
  if (text == "requested") return TlsSettings::ClientAuth::requested;
  return TlsSettings::ClientAuth::none;
}

// Reads the keys of one listener.
struct KeysOf {
  const BrokerConfig& config;
  std::string_view listener;

  std::optional<std::string> optional(std::string_view key) const {
    auto value = listener_value(config, listener, key);
    if (value && value->empty()) return std::nullopt;
    return value;
  }
  // An empty value is a valid password.
  std::optional<std::string> password(std::string_view key) const { return listener_value(config, listener, key); }
  std::string text(std::string_view key) const { return listener_value(config, listener, key).value_or(""); }
  bool boolean(std::string_view key) const { return text(key) == "true"; }
};

FileStamp stamp_of_file(const std::string& path) {
  TlsSettings only_this;
  only_this.truststore.location = path;
  return stamps_of(only_this).front();
}

// A list for all listeners does not concern one that requests no certificate.
ConfigResult<ListenerTrust> read_listener_trust(const TlsSettings& settings, const std::optional<std::string>& lists) {
  ListenerTrust trust;
  if (settings.client_auth == TlsSettings::ClientAuth::none) return trust;
  const auto store = auth::load_trust_store(settings, true);
  if (!store) return invalid_config(store.error().message);
  if (*store)
    for (const auth::CertificatePtr& anchor : (*store)->trusted) trust.anchors.insert(auth::anchor_id(anchor.get()));
  if (!lists) return trust;
  if (!*store) return invalid_config(fmt::format("{} needs a trust store", kRevocationListKey));
  const auto text = read_named_file(*lists);
  if (!text) return invalid_config(fmt::format("{}: {}", kRevocationListKey, text.error().message));
  auto revocations = auth::Revocations::read(*text, (*store)->trusted);
  if (!revocations)
    return invalid_config(fmt::format("{}: {}: {}", kRevocationListKey, *lists, revocations.error().message));
  trust.revocations = std::move(*revocations);
  if (const std::string why = trust.revocations->outdated(); !why.empty())
    log_warn("Loaded a revocation list that is out of date", field("file", *lists), field("why", why));
  return trust;
}

ConfigError cannot_set_up_listener(const Endpoint& listener, std::string_view why) {
  return invalid_config(fmt::format("Failed to set up TLS for the listener {}: {}", listener.listener_name, why));
}

}  // namespace

TlsSettings tls_settings(const BrokerConfig& config, const Endpoint& listener) {
  const KeysOf keys{config, listener.listener_name};
  TlsSettings settings;
  settings.keystore = {keys.text("ssl.keystore.type"), keys.optional("ssl.keystore.location"),
                       keys.password("ssl.keystore.password"), keys.optional("ssl.keystore.certificate.chain")};
  settings.key = keys.optional("ssl.keystore.key");
  settings.key_password = keys.optional("ssl.key.password");
  settings.truststore = {keys.text("ssl.truststore.type"), keys.optional("ssl.truststore.location"),
                         keys.password("ssl.truststore.password"), keys.optional("ssl.truststore.certificates")};
  const bool requests_certificate = listener.security_protocol == SecurityProtocol::SSL ||
                                    has_own_value(config, listener.listener_name, "ssl.client.auth");
  if (requests_certificate) settings.client_auth = to_client_auth(keys.text("ssl.client.auth"));
  // An empty value, as from a variable that is not set, must not admit the clients of every public authority.
  if (TlsSettings::Store& trust = settings.truststore;
      settings.client_auth != TlsSettings::ClientAuth::none && !trust.location && !trust.certificates) {
    trust.certificates = listener_value(config, listener.listener_name, "ssl.truststore.certificates");
    if (!trust.certificates) trust.location = listener_value(config, listener.listener_name, "ssl.truststore.location");
  }
  settings.protocol = keys.text("ssl.protocol");
  settings.enabled_protocols = split_list(keys.text("ssl.enabled.protocols"));
  settings.cipher_suites = split_list(keys.text("ssl.cipher.suites"));
  settings.named_groups = split_list(keys.text("muir.ssl.named.groups"));
  settings.principal_mapping_rules = keys.text("ssl.principal.mapping.rules");
  settings.exports_send_keys = keys.boolean("muir.ssl.kernel.enable") && kernel_has_tls();
  settings.allow_legacy_algorithms = keys.boolean("muir.ssl.allow.legacy.algorithms");
  settings.allow_dn_changes = keys.boolean("ssl.allow.dn.changes");
  settings.allow_san_changes = keys.boolean("ssl.allow.san.changes");
  return settings;
}

TlsSettings client_tls_settings(const BrokerConfig& config, const std::string& listener) {
  return tls_settings(config, {listener, SecurityProtocol::SSL, "", 0});
}

ConfigError cannot_set_up_client(const std::string& listener, const auth::TlsError& why) {
  return invalid_config(fmt::format("Cannot set up TLS for connections to the listener {}: {}", listener, why.message));
}

ConfigResult<ListenerTls> ListenerTls::load(const BrokerConfig& config, const Clock& clock) {
  return reload(config, {}, clock);
}

ConfigResult<ListenerTls> ListenerTls::reload(const BrokerConfig& config, const ListenerTls& before,
                                              const Clock& clock) {
  ListenerTls tls;
  for (const Endpoint& listener : config.listeners)
    if (auto loaded = tls.read(listener, config, before, clock); !loaded) return loaded.error();
  return tls;
}

ConfigResult<ListenerTls> ListenerTls::with_reloaded(std::string_view listener, const BrokerConfig& config,
                                                     const Clock& clock) const {
  ListenerTls tls = *this;
  for (const Endpoint& endpoint : config.listeners) {
    if (endpoint.listener_name != listener) continue;
    if (auto loaded = tls.read(endpoint, config, *this, clock); !loaded) return loaded.error();
  }
  return tls;
}

ConfigResult<> ListenerTls::read(const Endpoint& listener, const BrokerConfig& config, const ListenerTls& before,
                                 const Clock& clock) {
  if (!speaks_tls(listener.security_protocol)) return {};
  const TlsSettings settings = tls_settings(config, listener);
  std::vector<FileStamp> files = stamps_of(settings);  // Taken first, so that a later change is detected.
  const auto lists = KeysOf{config, listener.listener_name}.optional(kRevocationListKey);
  if (lists) files.push_back(stamp_of_file(*lists));
  const auto old = before.served_.find(listener.listener_name);
  if (old != before.served_.end() && old->second.files == files && old->second.context->settings() == settings) {
    served_.insert(*old);
    return {};
  }
  auto context = auth::TlsContext::create(settings, listener.listener_name, clock);
  if (!context) return cannot_set_up_listener(listener, context.error().message);
  auto trust = read_listener_trust(settings, lists);
  if (!trust) return cannot_set_up_listener(listener, trust.error().message);
  if (lists && !trust->revocations && has_own_value(config, listener.listener_name, kRevocationListKey))
    log_warn("A revocation list has no effect without ssl.client.auth", field("listener", listener.listener_name));
  if ((*context)->has_empty_trust_store())
    log_warn("Trust store has no trusted certificate, or its password is missing",
             field("listener", listener.listener_name), field("file", settings.truststore.location.value_or("")));
  served_[listener.listener_name] = {std::move(*context), std::move(files),
                                     std::make_shared<const ListenerTrust>(std::move(*trust))};
  return {};
}

ListenerTls ListenerTls::with_revocations(const std::string& listener, const BrokerConfig& config) const {
  ListenerTls tls = *this;
  const auto lists = KeysOf{config, listener}.optional(kRevocationListKey);
  if (!lists || !served_.contains(listener)) return tls;
  Served& served = tls.served_.at(listener);
  if (const auto read = read_listener_trust(served.context->settings(), lists))
    served.trust = std::make_shared<const ListenerTrust>(ListenerTrust{served.trust->anchors, read->revocations});
  return tls;
}

ListenerTls ListenerTls::with_context_of(const std::string& listener, const ListenerTls& other) const {
  ListenerTls tls = *this;
  tls.served_.erase(listener);
  if (const auto at = other.served_.find(listener); at != other.served_.end()) tls.served_.insert(*at);
  return tls;
}

std::vector<std::string> ListenerTls::names() const {
  std::vector<std::string> all;
  all.reserve(served_.size());
  for (const auto& [name, served] : served_) all.push_back(name);
  return all;
}

ListenerTls::Context ListenerTls::of(std::string_view listener) const {
  const auto at = served_.find(listener);
  return at == served_.end() ? nullptr : at->second.context;
}

const ListenerTrust* ListenerTls::trust_of(std::string_view listener) const {
  const auto at = served_.find(listener);
  return at == served_.end() ? nullptr : at->second.trust.get();
}

ConfigResult<> ListenerTls::check_successor_of(const ListenerTls& before) const {
  for (const auto& [listener, served] : served_) {
    const Context old = before.of(listener);
    if (!old || old == served.context) continue;
    const auto fits = served.context->check_successor_of(*old);
    if (!fits) return invalid_request(fits.error().message);
  }
  return {};
}

}  // namespace muir::server
