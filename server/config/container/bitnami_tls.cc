#include "server/config/container/bitnami_tls.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/container/bitnami_listeners.h"

namespace muir::server {
namespace {

constexpr const char* kType = "KAFKA_TLS_TYPE";
constexpr const char* kClientAuth = "KAFKA_TLS_CLIENT_AUTH";
constexpr const char* kPassword = "KAFKA_CERTIFICATE_PASSWORD";
constexpr const char* kTrustStore = "KAFKA_TLS_TRUSTSTORE_FILE";

// The path of a mounted certificate file: in the image's own folder, or beside the mounted server.properties.
std::string certificate_file(const Environment& environment, const ContainerFiles& files, const std::string& name) {
  std::string own = "/opt/bitnami/kafka/config/certs/" + name;
  if (files.exists(own)) return own;
  return value_of(environment, "KAFKA_MOUNTED_CONF_DIR", "/bitnami/kafka/config") + "/certs/" + name;
}

// A store and its password; `variable` is named if it cannot be used.
ConfigResult<> add_store(const std::string& kind, const std::string& variable, const std::string& path,
                         const Environment& environment, VariableLines& lines) {
  auto added = lines.add(variable, fmt::format("ssl.{}.location", kind), path);
  const std::string password = value_of(environment, kPassword);
  if (!added || password.empty()) return added;
  return lines.add_literal(kPassword, fmt::format("ssl.{}.password", kind), password);
}

ConfigResult<> add_stores(const Environment& environment, const ContainerFiles& files, VariableLines& lines) {
  const std::string own = certificate_file(environment, files, "kafka.keystore.jks");
  const std::string trusted =
      value_of(environment, kTrustStore, certificate_file(environment, files, "kafka.truststore.jks"));
  const auto added = add_store("keystore", kType, own, environment, lines);
  return !added || !files.exists(trusted) ? added : add_store("truststore", kTrustStore, trusted, environment, lines);
}

ConfigResult<> add_pem(const Environment& environment, const ContainerFiles& files, VariableLines& lines) {
  const std::string trusted =
      value_of(environment, kTrustStore, certificate_file(environment, files, "kafka.truststore.pem"));
  const std::pair<std::string_view, std::string> sources[] = {
      {"ssl.keystore.key", certificate_file(environment, files, "kafka.keystore.key")},
      {"ssl.keystore.certificate.chain", certificate_file(environment, files, "kafka.keystore.pem")},
      {"ssl.truststore.certificates", trusted},
  };
  for (const auto& [key, path] : sources) {
    if (path == trusted && !files.exists(trusted)) continue;
    const auto text = read_secret(files, kType, path);
    if (!text) return text.error();
    if (const auto added = lines.add_literal(kType, key, *text); !added) return added;
  }
  return {};
}

}  // namespace

ConfigResult<> add_bitnami_tls(const Environment& environment, const ContainerFiles& files, VariableLines& lines) {
  const auto listeners = bitnami_listeners(environment);
  if (std::ranges::none_of(listeners, speaks_tls, &BitnamiListener::protocol)) return {};
  const std::string type = value_of(environment, kType, "JKS");
  if (type != "JKS" && type != "PEM")
    return invalid_config(fmt::format("{}={} is not valid: use JKS or PEM", kType, type));
  auto added = lines.add(kClientAuth, "ssl.client.auth", value_of(environment, kClientAuth, "required"));
  for (const std::string_view key : {"ssl.keystore.type", "ssl.truststore.type"})
    if (added) added = lines.add(kType, key, type);
  const std::string password = value_of(environment, kPassword);
  if (added && !password.empty()) added = lines.add_literal(kPassword, "ssl.key.password", password);
  for (const BitnamiListener& listener : listeners) {
    const std::string variable = fmt::format("KAFKA_TLS_{}_CLIENT_AUTH", listener.name);
    const std::string wanted = value_of(environment, variable);
    if (added && !wanted.empty()) added = lines.add(variable, listener.setting("ssl.client.auth"), wanted);
  }
  if (!added) return added;
  return type == "PEM" ? add_pem(environment, files, lines) : add_stores(environment, files, lines);
}

}  // namespace muir::server
