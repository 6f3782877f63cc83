#pragma once

#include "auth/sasl/password_verifier.h"
#include "server/request/session.h"
#include "wire/base/task.h"

namespace muir::server {

// Asks the verifier of the session's listener, which must have one.  The verdict is `unavailable` if the verifier takes
// longer than its time limit, or if the connection is closed meanwhile.  Runs on the connection's shard.
Task<auth::PasswordVerdict> verify_password(const Session& session, auth::UserPassword login);

}  // namespace muir::server
