#include "server/request/login/issuer_keys.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "auth/sasl/jwt.h"
#include "server/request/services.h"
#include "server/runtime/http/url_fetch.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

constexpr std::size_t kKeySetBytesMax = 8 * 1024 * 1024;
constexpr std::chrono::seconds kFetchTimeLimit{5};
constexpr std::chrono::milliseconds kPollInterval{20};
constexpr std::size_t kLoggedKeysMax = 20;

using Fetched = BasicResult<auth::JsonWebKeys, std::string>;

Fetched fetch(const std::string& url) {
  const auto text = fetch_url(url, kKeySetBytesMax, kFetchTimeLimit);
  if (!text) return text.error();
  return auth::JsonWebKeys::parse(as_text(*text));
}

// Names the keys that verify no token, unless the last fetch has found the same.
void log_ignored_keys(const std::string& url, const auth::JsonWebKeys& keys, const auth::JsonWebKeys* before) {
  const auto& ignored = keys.ignored();
  if (before != nullptr && before->ignored() == ignored) return;
  for (std::size_t i = 0; i < std::min(ignored.size(), kLoggedKeysMax); ++i)
    log_info("Ignored a key of a token issuer", field("url", url), field("kid", ignored[i].id),
             field("why", ignored[i].reason));
  if (ignored.size() > kLoggedKeysMax)
    log_info("Ignored more keys of a token issuer", field("url", url), field("keys", ignored.size() - kLoggedKeysMax));
}

}  // namespace

Task<void> refresh_issuer_keys(Services& services, const SaslListenerConfig::OAuth& oauth, std::string_view token) {
  if (!oauth.keys->begin_fetch(auth::jwt_key_id(token), services.clock.now())) {
    // A login that arrives during the very first fetch waits for it.
    const Instant deadline = services.clock.now() + kFetchTimeLimit;
    while (oauth.keys->keys() == nullptr && oauth.keys->is_fetching() && services.clock.now() < deadline)
      co_await sleep_until(services.clock.now() + kPollInterval);
    co_return;
  }
  const auto fetch_keys = [&oauth] { return fetch(oauth.jwks_url); };
  auto fetched = co_await services.pool.run(fetch_keys);
  std::shared_ptr<const auth::JsonWebKeys> keys;
  if (fetched) {
    keys = std::make_shared<const auth::JsonWebKeys>(std::move(*fetched));
    log_info("Fetched the keys of a token issuer", field("url", oauth.jwks_url), field("keys", keys->size()));
    log_ignored_keys(oauth.jwks_url, *keys, oauth.keys->keys().get());
  } else {
    log_warn("The keys of a token issuer cannot be fetched", field("url", oauth.jwks_url),
             field("why", fetched.error()));
  }
  oauth.keys->end_fetch(std::move(keys), services.clock.now());
}

}  // namespace muir::server
