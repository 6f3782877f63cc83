#include "server/request/authorizers/keycloak_authorizer.h"

#include <algorithm>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "server/request/authorizers/grants_cache.h"
#include "server/request/authorizers/server_calls.h"
#include "server/runtime/http/http_text.h"
#include "server/runtime/http/url_fetch.h"
#include "server/runtime/troubles.h"
#include "wire/base/thread_count.h"

namespace muir::server {
namespace {

constexpr std::size_t kGrantsResponseBytesMax = 4 << 20;
constexpr int kNothingIsGranted = 403;

// Returns whether a call without grants says nothing about the user.  It has no status if there was no valid response.
bool is_outage(std::optional<int> status) { return !status || *status >= 500 || *status == 408 || *status == 429; }

// Keycloak responds to a revoked token with 400.
bool is_token_rejected(std::optional<int> status) { return status == 400 || status == 401; }

// The grants decide every action, so there is nothing more to load.
struct KeycloakVerdicts final : Verdicts {
  Task<void> load(auth::Operation, auth::Resource) override { co_return; }
  Task<void> load_for_any_topic(auth::Operation) override { co_return; }

  Verdict find(auth::Operation operation, const auth::Resource& resource) const override {
    using enum KeycloakGrants::Outcome;
    const auto outcome = known.grants == nullptr ? not_granted : known.grants->find(operation, resource);
    if (outcome == not_granted) return otherwise;
    return outcome == granted ? Verdict::allowed : Verdict::denied_on_error;
  }

  // The plug-in leaves this to the ACLs.  Without them, Kafka checks a topic with this name.
  Verdict find_for_any_topic(auth::Operation operation) const override {
    return otherwise == Verdict::by_acls ? otherwise : find(operation, {auth::ResourceType::TOPIC, "hardcode"});
  }

  std::uint64_t version() const override { return known.version << 8 | static_cast<std::uint8_t>(otherwise); }
  bool is_abandoned() const override { return is_server_unavailable; }

  GrantsCache::Versioned known;
  Verdict otherwise = Verdict::denied;  // For what is not granted.
  bool is_server_unavailable = false;
};

class KeycloakAuthorizer final : public RemoteAuthorizer {
 public:
  KeycloakAuthorizer(KeycloakSettings settings, const Clock& clock)
      : settings_(std::move(settings)),
        clock_(clock),
        cache_({.period = refreshes() ? settings_.refresh_period : settings_.gc_period,
                .idle_time_max = settings_.idle_time_max},
               clock),
        calls_("Keycloak", clock),
        refreshers_(start_pool_threads(settings_.refresh_threads, [this](std::size_t) { refresh_until_stopped(); })) {}

  ~KeycloakAuthorizer() override {
    calls_.stop();
    for (std::thread& thread : refreshers_) thread.join();
  }

  bool uses_acls() const override { return settings_.delegates_to_acls; }
  void stop() override { calls_.stop(); }

  Task<std::shared_ptr<Verdicts>> begin(RequestContext& ctx) override {
    const GrantsCache::TokenPtr token = ctx.session().access_token;
    const auto verdicts = std::make_shared<KeycloakVerdicts>();
    if (token != nullptr && token->expires_at_ms <= clock_.wall_ms()) co_return verdicts;
    if (uses_acls()) verdicts->otherwise = Verdict::by_acls;
    if (token == nullptr) co_return verdicts;
    const std::string& user = ctx.session().principal.name;
    const bool of_this_login = !settings_.reuses_grants && !ctx.session().is_forwarded;
    verdicts->known = cache_.find(user, token, of_this_login);
    if (verdicts->known.grants != nullptr) co_return verdicts;
    Fetched fetched;
    const auto job = [&] {
      fetched.known = cache_.find(user, token, of_this_login);  // Another request may have asked meanwhile.
      if (fetched.known.grants == nullptr) fetched = fetch(user, token);
    };
    const bool has_run = co_await calls_.run(user, job);
    if (!has_run) calls_.log_failure("too many calls are waiting");
    verdicts->known = fetched.known;
    verdicts->is_server_unavailable = fetched.known.grants == nullptr && is_outage(fetched.error_status);
    if (verdicts->is_server_unavailable) verdicts->otherwise = Verdict::denied_on_error;
    co_return verdicts;
  }

 private:
  struct Fetched {
    GrantsCache::Versioned known{};
    std::optional<int> error_status{};
  };

  bool refreshes() const { return settings_.refresh_period.count() > 0; }

  // After any other failure the user keeps the earlier grants.
  void refresh_until_stopped() {
    while (const auto due = cache_.begin_refresh(calls_.stop_token())) {
      if (refreshes() && is_token_rejected(fetch(due->user, due->token).error_status)) cache_.remove_grants(due->user);
      cache_.end_refresh(due->user);
    }
  }

  // Gets the grants of a user, and puts them into the cache.  Blocks.
  Fetched fetch(const std::string& user, const GrantsCache::TokenPtr& token) {
    for (std::int64_t retries = 0;; ++retries) {
      Fetched fetched = fetch_once(user, token);
      const bool is_final = fetched.known.grants != nullptr || is_token_rejected(fetched.error_status);
      if (is_final || retries == settings_.retries || calls_.is_stopped()) return fetched;
    }
  }

  Fetched fetch_once(const std::string& user, const GrantsCache::TokenPtr& token) {
    if (!std::ranges::all_of(token->text, [](char c) { return c > ' ' && c <= '~'; })) {
      calls_.log_failure("the client's token has characters that an HTTP header cannot have");
      return {};
    }
    const auto response = post(token->text);
    if (!response) return failed(response.error().message);
    const int status = response->status;
    if (status != 200 && status != kNothingIsGranted)
      return failed(fmt::format("the response has status {}", status), status);
    auto grants = status == 200 ? KeycloakGrants::parse(response->body, settings_.cluster_name) : KeycloakGrants();
    if (!grants) return failed("the response is not a JSON array");
    calls_.note_outcome("");
    if (const auto& name = grants->invalid_name())
      calls_.log_failure(fmt::format("the resource '{}' does not have the form [kafka-cluster:NAME,]TYPE:NAME", *name));
    return {cache_.put(user, token, std::move(*grants))};
  }

  // A server that rejects the token of one client is in order.
  Fetched failed(std::string_view reason, std::optional<int> status = std::nullopt) {
    is_token_rejected(status) ? calls_.log_failure(reason) : calls_.note_outcome(reason);
    return {.error_status = status};
  }

  HttpCallResult post(const std::string& token) const {
    const Troubles::Attempt attempt(Job::authorizer, "Keycloak");
    HttpCall call = settings_.call;
    call.deadline = std::chrono::steady_clock::now() + call.connect_timeout + call.read_timeout;
    call.response_bytes_max = kGrantsResponseBytesMax;
    call.stop = calls_.stop_token();
    call.headers += fmt::format("Authorization: Bearer {}\r\n", token);
    const std::string form = form_encoded({{"audience", settings_.client_id},
                                           {"grant_type", "urn:ietf:params:oauth:grant-type:uma-ticket"},
                                           {"response_mode", "permissions"}});
    call.content_type = kFormContent;
    call.body = as_bytes(form);
    return call_url(settings_.token_endpoint, call);
  }

  const KeycloakSettings settings_;
  const Clock& clock_;
  GrantsCache cache_;
  ServerCalls calls_;
  std::vector<std::thread> refreshers_;
};

}  // namespace

std::unique_ptr<RemoteAuthorizer> make_keycloak_authorizer(KeycloakSettings settings, const Clock& clock) {
  return std::make_unique<KeycloakAuthorizer>(std::move(settings), clock);
}

}  // namespace muir::server
