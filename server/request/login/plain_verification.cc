#include "server/request/login/plain_verification.h"

#include <algorithm>
#include <utility>

#include "server/config/listeners/sasl_plain_verifier.h"
#include "server/request/login/sasl_session.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kPollIntervalMin{1}, kPollIntervalMax{50};

}  // namespace

// This polls, so that a thread that returns from the verifier after hours needs neither the session nor the shard.
Task<auth::PasswordVerdict> verify_password(const Session& session, auth::UserPassword login) {
  using Verdict = auth::PasswordVerdict;
  PlainVerifier& verifier = *session.sasl->config().plain_verifier;
  if (!auth::is_safe_user_name(login.user) || !re2::RE2::FullMatch(login.user, verifier.users))
    co_return Verdict{Verdict::Kind::refused,
                      "the user name is not allowed: see muir.sasl.plain.verifier.user.pattern"};
  const Clock& clock = Shard::current()->clock();
  const Instant began = clock.now();
  const auth::PasswordChecks::Check check(verifier.checks, std::move(login));
  for (;;) {
    if (auto verdict = check.verdict()) co_return std::move(*verdict);
    if (session.is_closed) co_return Verdict{Verdict::Kind::unavailable, "the connection was closed during the check"};
    const Instant::duration waited = clock.now() - began;
    if (waited >= verifier.timeout)
      co_return Verdict{Verdict::Kind::unavailable, "no response within muir.sasl.plain.verifier.timeout.ms"};
    co_await sleep_until(clock.now() + std::clamp<Instant::duration>(waited / 4, kPollIntervalMin, kPollIntervalMax));
  }
}

}  // namespace muir::server
