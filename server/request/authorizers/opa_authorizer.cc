#include "server/request/authorizers/opa_authorizer.h"

#include <algorithm>
#include <atomic>
#include <map>

#include <fmt/format.h>

#include "server/request/authorizers/opa_messages.h"
#include "server/request/authorizers/server_calls.h"
#include "server/request/authorizers/verdict_cache.h"
#include "server/runtime/http/url_fetch.h"

namespace muir::server {

// The verdicts that a request has loaded.  The fetches of a connection share them until the first one expires, because
// a fetch does not visit the idle partitions of its session.
struct FetchVerdicts {
  static constexpr std::size_t kKeptBytesMax = 1 << 20;
  static constexpr std::size_t kBytesPerEntry = 80;

  std::map<std::string, Verdict> by_action;
  std::size_t bytes = 0;
  Instant expiry = Instant::max();
  std::uint64_t version = 0;
};

namespace {

constexpr std::chrono::seconds kOpaCallTimeMax{5};      // As in the plug-in.
constexpr std::chrono::seconds kOpaRequestTimeMax{60};  // For all calls of one request.
// An undefined rule may be a missing policy.  It is cached briefly, because it is also how a rule without a default
// denies.
constexpr std::chrono::seconds kUndefinedLifetimeMax{5};
constexpr std::size_t kOpaResponseBytesMax = 1 << 20;

struct TimedVerdict {
  Verdict verdict = Verdict::not_loaded;
  Instant expiry{};
};

class OpaAuthorizer final : public RemoteAuthorizer {
 public:
  OpaAuthorizer(OpaSettings settings, const Clock& clock)
      : settings_(std::move(settings)), clock_(clock), cache_(settings_.cache_size_max), calls_("OPA", clock) {}

  Task<std::shared_ptr<Verdicts>> begin(RequestContext& ctx) override;
  bool uses_acls() const override { return false; }
  void stop() override { calls_.stop(); }

  Instant now() const { return clock_.now(); }
  void log_failure(std::string_view reason) { calls_.log_failure(reason); }

  TimedVerdict cached(const std::string& client, const std::string& action) {
    const auto found = cache_.find(client, action, now());
    if (!found) return {};
    return {found->is_allowed ? Verdict::allowed : Verdict::denied, found->expiry};
  }

  // The references outlive the task.
  Task<TimedVerdict> ask(const std::string& client, const std::string& action, std::string query) {
    TimedVerdict result;
    const auto job = [&] {
      result = cached(client, action);  // Another request may have asked meanwhile.
      if (result.verdict == Verdict::not_loaded) result = post(client, action, query);
    };
    const bool has_run = co_await calls_.run(client, job);
    if (has_run) co_return result;
    // A long queue alone is not an error of the server: with allow.on.error a client could get access by flooding it.
    if (now() - last_response_.load() >= ServerCalls::kQueueTimeMax) co_return on_error("it responds to no call");
    log_failure("too many calls are waiting");
    co_return result;
  }

 private:
  TimedVerdict post(const std::string& client, const std::string& action, const std::string& query) {
    const auto response = call_url(settings_.url, {.deadline = std::chrono::steady_clock::now() + kOpaCallTimeMax,
                                                   .response_bytes_max = kOpaResponseBytesMax,
                                                   .content_type = kJsonContent,
                                                   .body = as_bytes(query),
                                                   .stop = calls_.stop_token(),
                                                   .trusted_pem = settings_.trusted_pem});
    if (!response) return on_error(response.error().message);
    last_response_ = now();
    const OpaResult result = opa_result(response->body);
    if (result == OpaResult::not_json)
      return on_error(fmt::format("the response with status {} is not JSON", response->status));
    const bool has_failed = response->status / 100 != 2;
    calls_.note_outcome(has_failed ? fmt::format("the response has status {}", response->status) : "");
    if (has_failed)
      return {Verdict::denied_on_error};  // The plug-in denies after an error in the policy, despite allow.on.error.
    Instant::duration lifetime = settings_.cache_lifetime;
    if (result == OpaResult::undefined) lifetime = std::min<Instant::duration>(lifetime, kUndefinedLifetimeMax);
    const bool is_allowed = result == OpaResult::allowed;
    return {is_allowed ? Verdict::allowed : Verdict::denied, cache_.put(client, action, is_allowed, now(), lifetime)};
  }

  TimedVerdict on_error(std::string_view reason) {
    if (calls_.is_stopped()) return {};
    calls_.note_outcome(reason);
    return {settings_.allows_on_error ? Verdict::allowed_on_error : Verdict::denied_on_error};
  }

  const OpaSettings settings_;
  const Clock& clock_;
  VerdictCache cache_;
  std::atomic<Instant> last_response_{Instant{}};
  std::atomic<std::uint64_t> last_version_{0};
  ServerCalls calls_;
};

class OpaVerdicts final : public Verdicts {
 public:
  OpaVerdicts(OpaAuthorizer& opa, RequestContext& ctx, std::shared_ptr<FetchVerdicts> loaded)
      : opa_(opa), ctx_(ctx), client_(client_of(ctx.session())), loaded_(std::move(loaded)) {}

  ~OpaVerdicts() override {
    if (loaded_->bytes <= FetchVerdicts::kKeptBytesMax) return;
    loaded_->by_action.clear();
    loaded_->expiry = {};
  }

  Task<void> load(auth::Operation operation, auth::Resource resource) override {
    if (is_for_brokers_only(operation, resource)) return load_action({auth::Operation::CLUSTER_ACTION, auth::kCluster});
    return load_action({operation, resource});
  }
  Verdict find(auth::Operation operation, const auth::Resource& resource) const override {
    return find_action({operation, resource});
  }
  Task<void> load_for_any_topic(auth::Operation operation) override { return load_action(on_any_topic(operation)); }
  Verdict find_for_any_topic(auth::Operation operation) const override { return find_action(on_any_topic(operation)); }
  std::uint64_t version() const override { return loaded_->version; }
  bool is_abandoned() const override { return is_abandoned_; }

 private:
  static OpaAction on_any_topic(auth::Operation operation) {
    return {operation, {auth::ResourceType::TOPIC, ""}, auth::PatternType::PREFIXED};
  }

  static std::string client_of(const Session& session) {
    return fmt::format("{} {} {}:{}", session.listener_name, session.client_host, session.principal.type,
                       session.principal.name);
  }

  static std::string key_of(const OpaAction& action) {
    std::string key{static_cast<char>(action.operation), static_cast<char>(action.resource.type),
                    static_cast<char>(action.pattern)};
    key += action.resource.name;
    return key;
  }

  Verdict find_action(const OpaAction& action) const {
    if (is_abandoned_) return Verdict::denied_on_error;
    const auto found = loaded_->by_action.find(key_of(action));
    return found == loaded_->by_action.end() ? Verdict::not_loaded : found->second;
  }

  bool may_call() {
    // A producer with acks=0 may close its connection at once, and its records still count.
    if (waited_ >= kOpaCallTimeMax && Shard::current() == home_ && ctx_.session().is_closed) return false;
    if (waited_ < kOpaRequestTimeMax) return true;
    opa_.log_failure("the calls for one request take too long");
    return false;
  }

  Task<void> load_action(OpaAction action) {
    std::string key = key_of(action);
    if (is_abandoned_ || loaded_->by_action.contains(key)) co_return;
    TimedVerdict found = opa_.cached(client_, key);
    if (found.verdict == Verdict::not_loaded && may_call()) {
      const Instant began = opa_.now();
      found = co_await opa_.ask(client_, key, opa_query(ctx_, action));
      waited_ += opa_.now() - began;
    }
    is_abandoned_ = found.verdict == Verdict::not_loaded;
    loaded_->expiry = std::min(loaded_->expiry, found.expiry);
    loaded_->bytes += key.size() + FetchVerdicts::kBytesPerEntry;
    loaded_->by_action.emplace(std::move(key), found.verdict);
  }

  OpaAuthorizer& opa_;
  RequestContext& ctx_;
  const Shard* const home_ = Shard::current();  // The shard of the connection.
  const std::string client_;
  const std::shared_ptr<FetchVerdicts> loaded_;
  Instant::duration waited_{};
  bool is_abandoned_ = false;
};

Task<std::shared_ptr<Verdicts>> OpaAuthorizer::begin(RequestContext& ctx) {
  if (!fetches_records(ctx.api_key))
    co_return std::make_shared<OpaVerdicts>(*this, ctx, std::make_shared<FetchVerdicts>());
  std::shared_ptr<FetchVerdicts>& kept = ctx.session().fetch_verdicts;
  if (kept.use_count() != 1 || kept->expiry <= now()) {
    kept = std::make_shared<FetchVerdicts>();
    kept->version = ++last_version_;
  }
  co_return std::make_shared<OpaVerdicts>(*this, ctx, kept);
}

}  // namespace

std::unique_ptr<RemoteAuthorizer> make_opa_authorizer(OpaSettings settings, const Clock& clock) {
  return std::make_unique<OpaAuthorizer>(std::move(settings), clock);
}

}  // namespace muir::server
