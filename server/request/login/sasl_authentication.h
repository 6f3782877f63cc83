#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "auth/sasl/exchange.h"
#include "server/request/api_table.h"
#include "server/request/session.h"
#include "wire/base/bytes.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;

// The SASL authentication, for SaslAuthenticate requests and for raw tokens without a header.

// Begins an exchange of `mechanism`, which the listener has enabled, with the users of this cluster.
std::unique_ptr<auth::SaslExchange> begin_exchange(Services& services, Session& session, std::string_view mechanism);

struct SaslOutcome {
  bool has_failed = false;
  bool is_retriable = false;  // The failure says nothing about the credentials: the client should try again.
  std::string message;        // The reason of a failure, for the client.
  std::string bytes;          // The response token for the client.
  bool has_token = true;      // False: a client that sends raw tokens expects no response.
  std::int64_t session_lifetime_ms = 0;
  bool has_repeated_nonce = false;  // The client has logged in with the SCRAM of librdkafka before 2.6.1.
};

// Evaluates the client's token.  On success the session belongs to the principal from then on.  On failure the session
// is closed after the response.  The response is delayed by connection.failed.authentication.delay.ms, to slow down
// password guessing, and the log names the client and the reason.
// Call it only while session.sasl expects a token.  `token` outlives the task.
Task<SaslOutcome> authenticate(Services& services, Session& session, ByteView token);

// Delays and closes the session in the same way for a failure that is not caused by a token.  The session is closed
// after the response.  `user` is the name that the client has claimed, if any.
Task<void> fail_authentication(Session& session, std::string reason, std::string user = {});

// Returns the response to SaslHandshake or SaslAuthenticate, but closes the connection of librdkafka instead of sending
// NETWORK_EXCEPTION.  librdkafka fails all its waiting requests with that code, which is fatal for some consumers.
// After a lost connection it repeats them.
PendingResponse finish_login_request(RequestContext& ctx, PendingResponse pending);

}  // namespace muir::server
