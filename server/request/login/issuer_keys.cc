#include "server/request/login/issuer_keys.h"

#include <algorithm>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "auth/sasl/jwt.h"
#include "server/request/login/sasl_session.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/request/tenant_field.h"
#include "server/runtime/http/url_fetch.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

constexpr std::size_t kKeySetBytesMax = 8 * 1024 * 1024;
constexpr std::size_t kTenantKeySetBytesMax = 128 * 1024;
constexpr int kTenantFetchesMax = 128;  // At the same time, on each shard.
constexpr std::chrono::seconds kFetchTimeLimit{5};
constexpr std::chrono::milliseconds kPollInterval{20};
constexpr std::size_t kLoggedKeysMax = 20;

using Fetched = BasicResult<auth::JsonWebKeys, std::string>;

Fetched fetch(const std::string& url, std::size_t bytes_max, int redirects_max) {
  const auto text = fetch_url(url, bytes_max, kFetchTimeLimit, redirects_max);
  if (!text) return text.error();
  return auth::JsonWebKeys::parse(as_text(*text));
}

Task<Fetched> fetch_for_listener(Pool& pool, const std::string& url) {
  const auto fetch_keys = [&url] { return fetch(url, kKeySetBytesMax, kRedirectsMax); };
  co_return co_await pool.run(fetch_keys);
}

// Returns null if the system allows no more threads.
std::unique_ptr<Pool> start_fetch_thread() {
  try {
    return std::make_unique<Pool>(1);
  } catch (const std::system_error&) {
    return nullptr;
  }
}

// The tenant controls this server.  The fetch has its own thread, because a few hanging servers would fill any shared
// pool.  It follows no redirect, which could lead into the operator's network.
Task<Fetched> fetch_for_tenant(const std::string& url) {
  static thread_local int running = 0;
  const std::unique_ptr<Pool> own_thread = running < kTenantFetchesMax ? start_fetch_thread() : nullptr;
  if (own_thread == nullptr) co_return std::string("no thread is available for the request");
  ++running;
  const auto fetch_keys = [&url] { return fetch(url, kTenantKeySetBytesMax, 0); };
  Fetched fetched = co_await own_thread->run(fetch_keys);
  --running;
  co_return fetched;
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

bool uses_tenant_issuer(const Session& session) {
  if (!has_tenant_by_address(session)) return false;
  const auto& security = session.tenant->settings().security;
  return security != nullptr && security->issuer() != nullptr;
}

const SaslListenerConfig::OAuth* issuer_of(const Session& session) {
  if (uses_tenant_issuer(session)) return session.tenant->settings().security->issuer();
  const auto& of_listener = session.sasl->config().oauth;
  return of_listener ? &*of_listener : nullptr;
}

Task<void> refresh_issuer_keys(Services& services, const Session& session, std::string_view token) {
  if (issuer_of(session) == nullptr) co_return;
  const SaslListenerConfig::OAuth& oauth = *issuer_of(session);
  if (!oauth.keys->begin_fetch(auth::jwt_key_id(token), services.clock.now())) {
    // A login that arrives during the very first fetch waits for it.
    const Instant deadline = services.clock.now() + kFetchTimeLimit;
    while (oauth.keys->keys() == nullptr && oauth.keys->is_fetching() && services.clock.now() < deadline)
      co_await sleep_until(services.clock.now() + kPollInterval);
    co_return;
  }
  Task<Fetched> fetching = uses_tenant_issuer(session) ? fetch_for_tenant(oauth.jwks_url)
                                                       : fetch_for_listener(services.pool, oauth.jwks_url);
  auto fetched = co_await fetching;
  troubles().set(Job::issuer_keys, oauth.jwks_url.substr(0, oauth.jwks_url.find('?')), fetched ? "" : fetched.error());
  std::shared_ptr<const auth::JsonWebKeys> keys;
  if (fetched) {
    keys = std::make_shared<const auth::JsonWebKeys>(std::move(*fetched));
    log_info("Fetched the keys of a token issuer", field("url", oauth.jwks_url), field("keys", keys->size()));
    log_ignored_keys(oauth.jwks_url, *keys, oauth.keys->keys().get());
  } else {
    log_warn("The keys of a token issuer cannot be fetched", field("url", oauth.jwks_url),
             field("why", fetched.error()), tenant_field(session));
  }
  oauth.keys->end_fetch(std::move(keys), services.clock.now());
}

}  // namespace muir::server
