#include "server/transport/tokens/token_login.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

#include "server/config/keys/client_keys.h"
#include "server/config/keys/key_values.h"
#include "server/transport/tokens/login_handlers.h"
#include "server/transport/tokens/msk_login.h"
#include "server/transport/tokens/token_keys.h"
#include "server/transport/tokens/token_source.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kRetryBackoffMin{10};
constexpr std::chrono::milliseconds kRetryBackoffMax = std::chrono::hours(1);

TokenRenewal read_renewal(const KeyValues& values) {
  const auto backoff = [&values](std::string_view key) {
    return std::clamp(values.milliseconds(key), kRetryBackoffMin, kRetryBackoffMax);
  };
  return TokenRenewal{.window_factor = values.real("sasl.login.refresh.window.factor"),
                      .window_jitter = values.real("sasl.login.refresh.window.jitter"),
                      .min_period = std::chrono::seconds(values.int16("sasl.login.refresh.min.period.seconds")),
                      .buffer = std::chrono::seconds(values.int16("sasl.login.refresh.buffer.seconds")),
                      .retry_backoff = backoff("sasl.login.retry.backoff.ms"),
                      .retry_backoff_max = backoff("sasl.login.retry.backoff.max.ms")};
}

ConfigResult<ConfigMap> read_extensions(const ConfigMap& options, std::string_view prefix) {
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  const auto is_text = [](unsigned char c) { return std::isprint(c) != 0 || c == '\t' || c == '\r' || c == '\n'; };
  ConfigMap extensions;
  for (const auto& [option, value] : options) {
    if (!option.starts_with(prefix)) continue;
    const std::string name = option.substr(prefix.size());
    if (name.empty() || name == "auth" || !std::ranges::all_of(name, is_letter))
      return invalid_config(option + " in sasl.jaas.config: an extension needs a name of letters, other than auth");
    if (value.empty() || !std::ranges::all_of(value, is_text))
      return invalid_config(option + " in sasl.jaas.config: an extension needs a value of printable ASCII");
    extensions[name] = value;
  }
  return extensions;
}

ConfigResult<TokenSettings> read_token_settings(const ConfigMap& keys, const ConfigMap& options) {
  const auto handler = ClientKeys{keys}.optional("sasl.login.callback.handler.class");
  const bool is_strimzi = handler == kStrimziLoginHandler;
  if (handler && !is_strimzi && handler != kKafkaLoginHandler && handler != kMskLoginHandler)
    return invalid_config(fmt::format("sasl.login.callback.handler.class={} is not supported: use {}, {} or {}",
                                      *handler, kKafkaLoginHandler, kStrimziLoginHandler, kMskLoginHandler));
  const auto values = KeyValues::parse(token_login_keys(), keys);
  if (!values) return values.error();
  const auto read_options = is_strimzi ? read_strimzi_login_handler : read_msk_login_handler;
  const bool is_kafka = !handler || handler == kKafkaLoginHandler;
  auto settings = is_kafka ? read_kafka_login_handler(*values, options) : read_options(options);
  if (!settings) return settings;
  auto extensions = read_extensions(options, is_strimzi ? "oauth.sasl.extension." : "extension_");
  if (!extensions) return extensions.error();
  settings->extensions = std::move(*extensions);
  settings->renewal = read_renewal(*values);
  return settings;
}

}  // namespace

ConfigResult<ClientLogin> load_client_login(const ConfigMap& keys, const std::vector<std::string>& sections) {
  const ConfigMap translated = with_msk_as_oauth(keys);
  auto login = read_client_login(translated, sections);
  if (!login || login->mechanism != "OAUTHBEARER") return login;
  const auto settings = read_token_settings(translated, login->token_options);
  if (!settings) return settings.error();
  login->tokens = TokenSource::shared_for(*settings);
  return login;
}

}  // namespace muir::server
