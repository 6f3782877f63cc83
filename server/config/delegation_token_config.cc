#include "server/config/delegation_token_config.h"

#include <string_view>

#include "wire/base/check.h"

namespace muir::server {

DelegationTokenConfig delegation_token_config(const BrokerConfig& config) {
  DelegationTokenConfig tokens;
  tokens.secret_key = config.value("delegation.token.secret.key");
  if (tokens.secret_key && tokens.secret_key->empty()) tokens.secret_key.reset();
  tokens.max_lifetime = Milliseconds(config.number("delegation.token.max.lifetime.ms"));
  tokens.expiry_time = Milliseconds(config.number("delegation.token.expiry.time.ms"));
  tokens.expiry_check_interval = Milliseconds(config.number("delegation.token.expiry.check.interval.ms"));
  return tokens;
}

}  // namespace muir::server
