#include "server/admin/http/guess_limiter.h"

#include <algorithm>

#include <fmt/format.h>

#include "auth/sasl/digest.h"

namespace muir::server {

GuessLimiter::GuessLimiter()
    : key_(auth::random_bytes(auth::digest_bytes(auth::Digest::sha_256))), known_logins_(kSlots), paid_(2 * kSlots) {}

std::uint64_t GuessLimiter::hash_of(std::string_view name, std::string_view peer) const {
  const OwnedBytes digest = auth::hmac(auth::Digest::sha_256, key_, as_bytes(fmt::format("{} {}", peer, name)));
  return load_big_endian<std::uint64_t>(digest.data());
}

std::optional<GuessLimiter::Attempt> GuessLimiter::begin(std::string_view name, std::string_view peer, Instant now) {
  Attempt attempt{hash_of(name, peer), hash_of(name, "") % kSlots};
  const std::lock_guard lock(mutex_);
  if (known_logins_[attempt.login % kSlots] == attempt.login) attempt.slot = kSlots + attempt.login % kSlots;
  Instant& paid = paid_[attempt.slot];
  if (paid >= now + kBurst * kInterval) return std::nullopt;
  paid = std::max(paid, now) + kInterval;
  return attempt;
}

void GuessLimiter::succeeded(const Attempt& attempt) {
  const std::lock_guard lock(mutex_);
  paid_[attempt.slot] -= kInterval;
  known_logins_[attempt.login % kSlots] = attempt.login;
}

}  // namespace muir::server
