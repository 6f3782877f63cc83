#pragma once

#include <functional>
#include <string_view>

#include "server/request/session.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;

// The limits and the billing of logins, on listeners that have tenants.  Anybody can attempt a login at the address of
// a tenant, so only successful ones use the tenant's limits and count in its usage (ADR 122).

inline constexpr std::string_view kTooManyLogins =
    "This cluster has reached its limit of authentications per second. Try again later.";

// Waits until the client's IP address may attempt a login at `tenant`.  The TLS handshake and the SASL messages of one
// login are one attempt.  Returns false if the wait would be too long, or the connection is closed.
Task<bool> wait_for_login_attempt(Services& services, Session& session, const Tenant& tenant);

// Runs a costly step of a login on the pool, in the queue of `tenant`.
Task<void> run_login_step(Services& services, Session& session, const Tenant& tenant, std::function<void()> step);

// Charges a login that session.tenant has admitted, and waits for the tenant's rate limit.  Returns false as above.
Task<bool> finish_tenant_login(Services& services, Session& session);

}  // namespace muir::server
