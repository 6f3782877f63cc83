#include "server/admin/strimzi/agent_tls.h"

#include <utility>

#include <fmt/format.h>

#include "auth/tls/tls_context.h"
#include "server/config/files/properties.h"
#include "server/config/kubernetes/api_client.h"
#include "wire/base/clock.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

constexpr const char* kNamespaceKey = "namespace";
constexpr const char* kKeyStoreKey = "sslKeyStoreSecretName";
constexpr const char* kTrustStoreKey = "sslTrustStoreSecretName";

ConfigResult<ConfigMap> read_agent_keys(const std::string& file) {
  const FileText text = read_named_file(file);
  if (!text) return invalid_config(text.error().message);
  auto keys = parse_properties(*text);
  if (!keys) return keys.error();
  for (const auto& [key, value] : *keys) {
    if (key != kNamespaceKey && key != kKeyStoreKey && key != kTrustStoreKey)
      return invalid_config(fmt::format("The agent's setting {} is not supported by this version", key));
  }
  if (keys->contains(kTrustStoreKey) && !keys->contains(kKeyStoreKey))
    return invalid_config(fmt::format("{} needs {}", kTrustStoreKey, kKeyStoreKey));
  return keys;
}

// Returns the values of a Secret for each of `patterns`.  One request reads them all, so that they belong together.
ConfigResult<std::vector<std::string>> read_pem_texts(const ConfigMap& keys, const std::string& secret,
                                                      const std::vector<std::string>& patterns) {
  const std::string path = keys.contains(kNamespaceKey) ? keys.at(kNamespaceKey) + "/" + secret : secret;
  const auto data = kubernetes::read_resource(kubernetes::ResourceKind::secret, path);
  if (!data) return invalid_config(data.error());
  std::vector<std::string> texts;
  for (const std::string& pattern : patterns) {
    if (texts.emplace_back(kubernetes::join_matching(*data, pattern, "\n")).empty())
      return invalid_config(fmt::format("The Secret {} has no value for {}", path, pattern));
  }
  return texts;
}

}  // namespace

ConfigResult<std::optional<auth::TlsSettings>> read_agent_tls(const std::string& file) {
  const auto keys = read_agent_keys(file);
  if (!keys) return keys.error();
  if (!keys->contains(kKeyStoreKey)) return std::optional<auth::TlsSettings>();
  const std::string& name = keys->at(kKeyStoreKey);
  const auto identity = read_pem_texts(*keys, name, {name + ".crt", name + ".key"});
  if (!identity) return identity.error();
  auth::TlsSettings tls{.keystore = {.type = "PEM", .certificates = identity->front()}, .key = identity->back()};
  if (keys->contains(kTrustStoreKey)) {
    const auto trusted = read_pem_texts(*keys, keys->at(kTrustStoreKey), {"*.crt"});
    if (!trusted) return trusted.error();
    tls.truststore = {.type = "PEM", .certificates = trusted->front()};
    tls.client_auth = auth::TlsSettings::ClientAuth::required;
  }
  if (const auto context = auth::TlsContext::create(tls, "STRIMZI_AGENT", system_clock()); !context)
    return invalid_config("Failed to set up TLS with the agent's Secrets: " + context.error().message);
  return std::optional(std::move(tls));
}

}  // namespace muir::server
