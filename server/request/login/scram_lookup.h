#pragma once

#include "auth/sasl/password_verifier.h"
#include "auth/sasl/scram_exchange.h"
#include "server/request/session.h"
#include "wire/base/bytes.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;

// Lookups for SCRAM authentication: users, delegation tokens, and made-up credentials for unknown names.

// Returns the lookups, which note the user's credential in the ClientProof.  `services` and `session` outlive them.
auth::ScramLookup scram_lookup(Services& services, Session& session, auth::ScramMechanism mechanism);

// If `message` is a first message that names a delegation token, computes the token's credential and stores it in the
// session.  The computation takes time, and the exchange itself cannot wait for it.
Task<void> find_token(Services& services, Session& session, ByteView message);

// Returns whether a password of PLAIN fits a SCRAM credential of the tenant that the address has chosen, or else of the
// cluster.  It derives the keys on the pool.  A failure takes the same work whether or not the user exists.  `login`
// outlives the task.
Task<bool> is_password_of_scram_user(Services& services, Session& session, const auth::UserPassword& login);

}  // namespace muir::server
