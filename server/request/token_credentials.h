#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "auth/sasl/delegation_token.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "wire/base/task.h"

namespace muir::server {

// The SCRAM credentials of delegation tokens.  A credential costs thousands of hashes, so it is computed on the thread
// pool at the first login by the token, and cached (ADR 096).  It never changes; the metadata image says whether the
// token is still valid.
// Owner: the first shard; hmac_of() and find() may be called from any.
class TokenCredentials {
 public:
  static constexpr std::size_t kCredentialsMax = 10'000;  // The oldest is removed first.

  // `secret_key`: delegation.token.secret.key; without one there are no delegation tokens.
  TokenCredentials(std::optional<std::string> secret_key, Shard& home, Pool& pool)
      : secret_key_(std::move(secret_key)), home_(home), pool_(pool) {}

  bool are_enabled() const { return secret_key_.has_value(); }

  // Returns the secret password of a token.  Only if tokens are enabled.
  OwnedBytes hmac_of(std::string_view token_id) const { return auth::token_hmac(*secret_key_, token_id); }

  // Returns the credential of an existing token.  Only if tokens are enabled.
  Task<auth::ScramCredential> find(auth::ScramMechanism mechanism, std::string token_id);

 private:
  using Key = std::pair<auth::ScramMechanism, std::string>;

  Task<auth::ScramCredential> find_at_home(Key key);

  const std::optional<std::string> secret_key_;
  Shard& home_;
  Pool& pool_;
  std::map<Key, auth::ScramCredential> made_;
  std::deque<Key> by_age_;
};

}  // namespace muir::server
