#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <re2/re2.h>

#include "auth/sasl/password_checks.h"
#include "server/config/listeners/listener_keys.h"

namespace muir::server {

// The verifier of one listener, as the keys muir.sasl.plain.verifier.* describe it.  Used from every shard.
struct PlainVerifier {
  PlainVerifier(auth::VerifierSettings settings, const std::string& user_pattern,
                std::chrono::milliseconds timeout_max);

  // The names that are given to the verifier.  A directory may accept `Alice` and `alice@anything` with the password of
  // `alice`, but they are other principals for ACLs, quotas and tenants.
  const re2::RE2 users;
  const std::chrono::milliseconds timeout;  // For the wait in the queue and the check together.
  auth::PasswordChecks checks;
};

// Returns null if the listener has only the users of its JAAS configuration.  Does not contact the verifier, which may
// start later.  `warnings` gets a line if a failed directory cannot be told from a wrong password.
ConfigResult<std::shared_ptr<PlainVerifier>> read_plain_verifier(const ListenerKeys& keys,
                                                                 std::vector<std::string>& warnings);

}  // namespace muir::server
