#include "server/transport/tokens/token_keys.h"

namespace muir::server {

std::span<const ConfigKey> token_login_keys() {
  using enum ConfigType;
  using enum Importance;
  static constexpr ConfigKey kKeys[] = {
      {"sasl.login.callback.handler.class", CLASS, kNull, any_value(), MEDIUM},
      {"sasl.login.connect.timeout.ms", INT, "0", at_least(0), LOW},
      {"sasl.login.read.timeout.ms", INT, "0", at_least(0), LOW},
      {"sasl.login.refresh.buffer.seconds", SHORT, "300", between(0, 3600), LOW},
      {"sasl.login.refresh.min.period.seconds", SHORT, "60", between(0, 900), LOW},
      {"sasl.login.refresh.window.factor", DOUBLE, "0.8", between(0.5, 1), LOW},
      {"sasl.login.refresh.window.jitter", DOUBLE, "0.05", between(0, 0.25), LOW},
      {"sasl.login.retry.backoff.max.ms", LONG, "10000", any_value(), LOW},
      {"sasl.login.retry.backoff.ms", LONG, "100", any_value(), LOW},
      {"sasl.oauthbearer.assertion.file", STRING, kNull, any_value(), LOW},
      {"sasl.oauthbearer.assertion.private.key.file", STRING, kNull, any_value(), LOW},
      {"sasl.oauthbearer.client.credentials.client.id", STRING, kNull, any_value(), MEDIUM},
      {"sasl.oauthbearer.client.credentials.client.secret", PASSWORD, kNull, any_value(), MEDIUM},
      {"sasl.oauthbearer.header.urlencode", BOOLEAN, "false", any_value(), LOW},
      {"sasl.oauthbearer.jwt.retriever.class", CLASS, kNull, any_value(), LOW},
      {"sasl.oauthbearer.scope", STRING, kNull, any_value(), MEDIUM},
      {"sasl.oauthbearer.token.endpoint.url", STRING, kNull, any_value(), MEDIUM},
  };
  return kKeys;
}

const ConfigKey* find_login_key(std::string_view name) {
  static constexpr ConfigKey kClientHandler{"sasl.client.callback.handler.class", ConfigType::STRING, kNull,
                                            one_of("software.amazon.msk.auth.iam.IAMClientCallbackHandler,"
                                                   "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"),
                                            Importance::LOW};
  for (const ConfigKey& key : token_login_keys())
    if (key.name == name) return &key;
  return name == kClientHandler.name ? &kClientHandler : nullptr;
}

}  // namespace muir::server
