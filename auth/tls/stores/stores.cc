#include "auth/tls/stores/stores.h"

#include <fmt/format.h>
#include <strings.h>

#include "auth/tls/stores/jks.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/stores/pkcs12.h"
#include "wire/base/read_file.h"

namespace muir::auth {
namespace {

constexpr std::string_view kPem = "PEM";

bool is_pem(const TlsSettings::Store& store) { return store.type == kPem; }

// An empty password counts only where a store needs one: elsewhere it is a line of a template that nobody filled in.
bool has_password(const TlsSettings::Store& store) { return store.password && !store.password->empty(); }

bool is_type(const TlsSettings::Store& store, const char* name) {
  return ::strcasecmp(store.type.c_str(), name) == 0;  // As Java compares them.
}

// `what`: keystore or truststore, as Kafka calls them.
TlsError in_file(std::string_view what, const TlsSettings::Store& store, std::string_view why) {
  return {fmt::format("Failed to load SSL {} {} of type {}: {}", what, store.location.value_or(""), store.type, why)};
}

TlsResult<std::string> read_file(std::string_view what, const TlsSettings::Store& store) {
  auto content = read_named_file(*store.location);
  if (!content) return in_file(what, store, content.error().message);
  if (content->empty()) return in_file(what, store, "the file is empty");
  return TlsResult<std::string>(std::move(*content));
}

// As Java's keystore.type.compat has it, a store of type JKS or PKCS12 may hold either format, and one of type JCEKS
// JCEKS or JKS.
TlsResult<StoreContents> read_java_store(std::string_view what, const TlsSettings::Store& store,
                                         const Password& key_password) {
  const bool allows_jceks = is_type(store, "JCEKS");
  if (!allows_jceks && !is_type(store, "JKS") && !is_type(store, "PKCS12") && !is_type(store, "CaseExactJKS"))
    return TlsError{fmt::format("SSL {} type {} is not supported: use JKS, PKCS12, JCEKS or PEM (in capital letters)",
                                what, store.type)};
  const auto content = read_file(what, store);
  if (!content) return content.error();
  const ByteView bytes = as_bytes(*content);
  if (is_jceks(bytes) && !allows_jceks)
    return in_file(what, store, fmt::format("it is a JCEKS store: set ssl.{}.type=JCEKS", what));
  const bool is_pkcs12 = !is_jks(bytes) && !is_jceks(bytes);
  if (is_pkcs12 && allows_jceks) return in_file(what, store, "it is neither a JCEKS nor a JKS store");
  auto contents =
      is_pkcs12 ? read_pkcs12(bytes, store.password, key_password) : read_jks(bytes, store.password, key_password);
  if (!contents) return in_file(what, store, contents.error().message);
  return contents;
}

// Which of the settings of a key store contradict each other.
TlsResult<> check_key_settings(const TlsSettings& settings) {
  const TlsSettings::Store& store = settings.keystore;
  if (settings.key) {
    if (!is_pem(store))
      return TlsError{
          fmt::format("SSL private key can be specified only for PEM, but key store type is {}.", store.type)};
    if (!store.certificates) return TlsError{"SSL private key is specified, but certificate chain is not specified."};
    if (store.location) return TlsError{"Both SSL key store location and separate private key are specified."};
  } else if (store.certificates) {
    return TlsError{"SSL certificate chain is specified, but private key is not specified"};
  }
  if (is_pem(store) && (settings.key || store.location) && has_password(store))
    return TlsError{"SSL key store password cannot be specified with PEM format, only key password may be specified."};
  if (settings.key || (is_pem(store) && store.location)) return {};
  if (!store.location && has_password(store))
    return TlsError{"SSL key store is not specified, but key store password is specified."};
  if (store.location && !store.password)
    return TlsError{"SSL key store is specified, but key store password is not specified."};
  return {};
}

TlsResult<StoreContents> with_key(TlsResult<KeyEntry> entry) {
  if (!entry) return entry.error();
  StoreContents contents;
  contents.keys.push_back(std::move(*entry));
  return contents;
}

TlsResult<StoreContents> read_key_store(const TlsSettings& settings) {
  const TlsSettings::Store& store = settings.keystore;
  if (settings.key) return with_key(read_pem_key(*store.certificates, *settings.key, settings.key_password));
  if (!is_pem(store))
    return read_java_store("keystore", store, settings.key_password ? settings.key_password : store.password);
  const auto text = read_file("keystore", store);
  if (!text) return text.error();
  auto contents = with_key(read_pem_key(*text, *text, settings.key_password));
  if (!contents) return in_file("keystore", store, contents.error().message);
  return contents;
}

TlsResult<StoreContents> trusting(TlsResult<std::vector<CertificatePtr>> certificates) {
  if (!certificates) return certificates.error();
  StoreContents contents;
  contents.trusted = std::move(*certificates);
  return contents;
}

TlsResult<> check_trust_settings(const TlsSettings::Store& store) {
  if (store.certificates) {
    if (!is_pem(store))
      return TlsError{
          fmt::format("SSL trust store certs can be specified only for PEM, but trust store type is {}.", store.type)};
    if (store.location) return TlsError{"Both SSL trust store location and separate trust certificates are specified."};
  }
  if (is_pem(store) && (store.certificates || store.location) && has_password(store))
    return TlsError{"SSL trust store password cannot be specified for PEM format."};
  if (!store.location && has_password(store))
    return TlsError{"SSL trust store is not specified, but trust store password is specified."};
  return {};
}

TlsResult<StoreContents> read_trust_store(const TlsSettings::Store& store) {
  if (store.certificates) return trusting(read_pem_certificates(*store.certificates));
  if (!is_pem(store)) {
    auto contents = read_java_store("truststore", store, std::nullopt);
    if (contents || store.password != "") return contents;
    TlsSettings::Store unchecked = store;
    unchecked.password.reset();
    return read_java_store("truststore", unchecked, std::nullopt);
  }
  const auto text = read_file("truststore", store);
  if (!text) return text.error();
  auto contents = trusting(read_pem_certificates(*text));
  if (!contents) return in_file("truststore", store, contents.error().message);
  return contents;
}

}  // namespace

TlsResult<std::optional<StoreContents>> load_key_store(const TlsSettings& settings) {
  const auto sound = check_key_settings(settings);
  if (!sound) return sound.error();
  if (!settings.key && !settings.keystore.location) return std::optional<StoreContents>{};
  auto contents = read_key_store(settings);
  if (!contents) return contents.error();
  if (contents->keys.empty()) return in_file("keystore", settings.keystore, "it contains no key with a certificate");
  return std::optional(std::move(*contents));
}

TlsResult<std::optional<StoreContents>> load_trust_store(const TlsSettings& settings, bool may_be_empty) {
  const TlsSettings::Store& store = settings.truststore;
  const auto sound = check_trust_settings(store);
  if (!sound) return sound.error();
  if (!store.certificates && !store.location) return std::optional<StoreContents>{};
  auto contents = read_trust_store(store);
  if (!contents) return contents.error();
  if (contents->trusted.empty() && !may_be_empty)
    return TlsError{
        fmt::format("Failed to load SSL trust store {}: it contains no trusted certificate, or its password is missing",
                    store.location.value_or(""))};
  return std::optional(std::move(*contents));
}

}  // namespace muir::auth
