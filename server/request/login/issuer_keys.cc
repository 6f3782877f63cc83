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
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

constexpr std::size_t kKeySetBytesMax = 8 * 1024 * 1024;
constexpr std::size_t kTenantKeySetBytesMax = 128 * 1024;
constexpr int kTenantFetchesMax = 128;  // At the same time, on each shard.
constexpr std::chrono::seconds kFetchTimeLimit{5};
constexpr std::chrono::seconds kNextKeyFetchWaitMax{4};  // With the fetch, it fits muir.authentication.timeout.ms.
constexpr std::chrono::milliseconds kPollInterval{50};
constexpr std::size_t kLoggedKeysMax = 20;

using OAuth = SaslListenerConfig::OAuth;
using FetchedKeys = BasicResult<auth::JsonWebKeys, std::string>;

FetchedKeys fetch(const OAuth& oauth, std::size_t bytes_max, int redirects_max) {
  const auto text = fetch_url(oauth.jwks_url, bytes_max, kFetchTimeLimit, redirects_max, oauth.trusted_pem);
  if (!text) return text.error();
  return auth::JsonWebKeys::parse(as_text(*text));
}

Task<FetchedKeys> fetch_for_listener(Pool& pool, const OAuth& oauth) {
  const auto fetch_keys = [&oauth] { return fetch(oauth, kKeySetBytesMax, kRedirectsMax); };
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
Task<FetchedKeys> fetch_for_tenant(const OAuth& oauth) {
  struct Fetches {
    int running = 0;
  };
  int& running = Shard::current()->local<Fetches>().running;
  const std::unique_ptr<Pool> own_thread = running < kTenantFetchesMax ? start_fetch_thread() : nullptr;
  if (own_thread == nullptr) co_return std::string("no thread is available for the request");
  ++running;
  const auto fetch_keys = [&oauth] { return fetch(oauth, kTenantKeySetBytesMax, 0); };
  FetchedKeys fetched = co_await own_thread->run(fetch_keys);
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

Task<void> fetch_issuer_keys(Services& services, const Session& session, const OAuth& oauth, bool is_of_tenant) {
  Task<FetchedKeys> fetching = is_of_tenant ? fetch_for_tenant(oauth) : fetch_for_listener(services.pool, oauth);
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
  oauth.keys->end_fetch(std::move(keys));
}

bool can_decide(const auth::KeyRing& ring, const std::string& key_id, Instant login_began) {
  const auto keys = ring.keys();
  if (keys == nullptr) return false;
  return key_id.empty() || keys->has(key_id) || ring.has_fetched_since(login_began) ||
         std::ranges::count(keys->ignored(), key_id, &auth::JsonWebKeys::IgnoredKey::id) > 0;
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

Task<std::string_view> wait_for_issuer_keys(Services& services, const Session& session, std::string_view token) {
  if (issuer_of(session) == nullptr) co_return std::string_view();
  const std::shared_ptr<const Tenant> owner = uses_tenant_issuer(session) ? session.tenancy->tenant : nullptr;
  const OAuth& oauth = *issuer_of(session);
  auth::KeyRing& ring = *oauth.keys;
  const std::string key_id = auth::jwt_key_id(token);
  const Clock& clock = services.clock;
  const Instant began = clock.now(), last_begin = began + kNextKeyFetchWaitMax;
  for (;;) {
    if (ring.begin_fetch(key_id, clock.now())) co_await fetch_issuer_keys(services, session, oauth, owner != nullptr);
    const bool is_fetching = ring.is_fetching();  // Read first, because another shard may end its fetch meanwhile.
    if (can_decide(ring, key_id, began)) co_return std::string_view();
    if (!is_fetching && ring.has_failed()) co_return "the keys of the token issuer cannot be fetched";
    const bool is_in_time =
        is_fetching ? clock.now() < last_begin + kFetchTimeLimit : ring.next_search_at() < last_begin;
    if (!is_in_time || session.is_closed || !session.sasl->may_wait())
      co_return "the token's key is not among those of the last fetch, and the next has not ended";
    co_await sleep_until(clock.now() + kPollInterval);
  }
}

}  // namespace muir::server
