#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "auth/sasl/scram_credential.h"
#include "wire/base/result.h"

namespace muir::auth {

// The client's side of SCRAM (RFC 5802).  The process keeps the salted passwords of its last logins, so that only the
// first login with a password is slow.  Owner: one SaslClient.
class ScramClient {
 public:
  // `nonce` is printable ASCII without a comma.
  ScramClient(ScramMechanism mechanism, std::string_view user, std::string password, std::string nonce);

  std::string first() const { return "n,," + first_bare_; }

  // Returns the response to a message of the server, which is empty after the last one.  Fails with a sentence. Blocks.
  BasicResult<OwnedBytes, std::string> respond(std::string_view challenge);

 private:
  const ScramMechanism mechanism_;
  const std::string password_;
  const std::string nonce_;
  std::string first_bare_;
  std::optional<std::string> expected_;  // The last message of a server that knows the user.
};

}  // namespace muir::auth
