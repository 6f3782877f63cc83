#include "server/client/connection/client_config.h"

#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "server/config/files/settings_file.h"
#include "server/config/keys/client_keys.h"
#include "server/transport/client_tls.h"
#include "server/transport/tokens/token_login.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

// Returns a sentence for each key that looks like a missing one of the login.  It cannot print a secret.
std::string misspelt_login_keys(const ConfigMap& keys) {
  std::string sentences;
  for (const std::string_view wanted : {"sasl.mechanism", "sasl.jaas.config", "sasl.username", "sasl.password"}) {
    if (keys.contains(std::string(wanted))) continue;
    for (const auto& [key, value] : keys)
      if (closest_name(key, {&wanted, 1}))
        sentences += fmt::format("The key {} is unknown (did you mean {}?). ", key, wanted);
  }
  return sentences;
}

}  // namespace

ClientResult<ClientConfig> read_client_config(const std::string& file) {
  auto given = read_settings_file(file);
  if (!given) return client_error(given.error().message);
  for (auto& [key, value] : given->keys) value = std::string(trim(value));
  auto config = client_config_of(given->keys, file);
  if (config) config->warnings.insert(config->warnings.begin(), given->warnings.begin(), given->warnings.end());
  return config;
}

ClientResult<ClientConfig> client_config_of(const ConfigMap& keys, const std::string& origin) {
  const ClientKeys settings{keys};
  const std::string protocol = to_upper(settings.text("security.protocol", "PLAINTEXT"));
  const bool has_sasl = protocol.starts_with("SASL_");
  const std::string below = has_sasl ? protocol.substr(5) : protocol;
  if (below != "SSL" && below != "PLAINTEXT")
    return client_error(origin + ": security.protocol is " + protocol +
                        ": use PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  ClientConfig config{read_client_tls(keys, below == "SSL"), {}};
  if (!has_sasl) return config;
  auto login = load_client_login(keys, {"KafkaClient"});
  if (!login) return client_error(origin + ": " + misspelt_login_keys(keys) + login.error().message);
  config.login = std::move(*login);
  if (!settings.optional("sasl.jaas.config") && !LoginConfigFile::of_process().warning().empty())
    config.warnings.push_back(LoginConfigFile::of_process().warning());
  return config;
}

}  // namespace muir::server
