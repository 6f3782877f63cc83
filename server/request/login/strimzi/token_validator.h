#pragma once

#include <memory>
#include <optional>
#include <string>

#include "auth/sasl/access_token.h"
#include "server/request/login/strimzi/issuer_calls.h"
#include "server/request/login/strimzi/issuer_client.h"
#include "server/request/login/strimzi/signing_keys.h"

namespace muir::server {

using TokenVerdict = TokenResult<auth::AccessToken>;

// Validates the tokens of one of Strimzi's handlers, by their signature or by introspection.
// Owner: the StrimziHandlers that have its settings.  Used on every shard.
class TokenValidator {
 public:
  // Returns the validator of a handler, which lives at least as long.  Every dynamic change makes a new configuration,
  // so handlers with equal settings share one validator, with its keys and limits.  Fails if it gets no threads.
  static TokenResult<TokenValidator*> of(StrimziHandler& handler);

  explicit TokenValidator(StrimziHandlerSettings settings);

  // Null with introspection.
  const SigningKeys* keys() const { return keys_.get(); }

  // `login` outlives both tasks.
  Task<TokenVerdict> validate(const WaitingLogin& login, std::string token);

  // Gets a token for a client's id and secret, and validates it.  The settings must have a token endpoint.
  Task<TokenVerdict> validate_client(const WaitingLogin& login, auth::UserPassword client);

 private:
  Task<TokenResult<void>> wait_for_key(const WaitingLogin& login, std::string id);
  TokenVerdict verify_signed(const std::string& token, const Clock& clock);
  TokenVerdict introspect(const std::string& token, const Clock& clock, const std::stop_token& stop);

  const StrimziHandlerSettings settings_;
  IssuerClient client_{settings_};
  std::unique_ptr<SigningKeys> keys_;
  std::unique_ptr<IssuerCalls> calls_;  // Null if no login needs the server.
};

}  // namespace muir::server
