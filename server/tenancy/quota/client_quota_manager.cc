#include "server/tenancy/quota/client_quota_manager.h"

#include <algorithm>
#include <mutex>
#include <random>
#include <unordered_map>

#include "server/config/broker_config.h"
#include "server/config/static_quota_config.h"
#include "server/runtime/host_resolver.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/tenancy/quota/tenant_scheduler.h"
#include "server/tenancy/quota/thread_busy_time.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

using Name = std::optional<std::string>;

// Returns whether there are quotas for users or client ids.  Entities are sorted by type, and `ip` lies between
// `client-id` and `user`.
bool has_quotas_of_clients(const ClientQuotasImage& quotas) {
  const auto& all = quotas.all();
  return !all.empty() && !(is_of_ip(all.begin()->first) && is_of_ip(all.last().first));
}

IpQuotas::Resolve system_resolver(Pool& pool) {
  static constexpr std::chrono::milliseconds kLookUpTimeout{2000};
  return [&pool](const std::string& host) { return HostResolver::of_process().resolve(host, pool, kLookUpTimeout); };
}

QuotaName name_of(const std::optional<Name>& part) {
  if (!part) return {};
  return *part ? QuotaName::given(**part) : QuotaName::any();
}

// Adds the quotas that are set for this pair.  nullopt: the entity has no such part; an empty Name: the default entity.
void add_limits(const ClientQuotasImage& quotas, const std::optional<Name>& user, const std::optional<Name>& client_id,
                QuotaLimits& limits) {
  ClientQuotaEntity entity;
  if (user) entity["user"] = *user;
  if (client_id) entity["client-id"] = *client_id;
  const auto* const found = quotas.all().find(entity);
  if (found == nullptr) return;
  for (const auto& [key, bound] : **found)
    if (const auto type = quota_type_of(key)) limits.set(*type, name_of(user), name_of(client_id), bound);
}

// Returns the quotas of clients that have none of their own.
QuotaLimits default_limits(const ClientQuotasImage& quotas) {
  const Name any;
  QuotaLimits limits;
  add_limits(quotas, any, std::nullopt, limits);
  add_limits(quotas, std::nullopt, any, limits);
  add_limits(quotas, any, any, limits);
  return limits;
}

// Returns a quota that all clients of a scope share.  At the lowest rate one request would mute its connection for
// days, so the throttle time is limited to Kafka's default for idle connections.
ClientThrottle::Part shared_by_all(QuotaScope& scope, QuotaType type, double bound) {
  constexpr std::int64_t kThrottleMsMax = 600'000;
  return {scope.share({type, {}, {}}), std::max(bound, 1.0), kThrottleMsMax};
}

}  // namespace

// The budgets that are in use.  Each removes its own entry, and may outlive the manager.
struct ClientQuotaManager::Budgets {
  void remove_expired(const TenantUsage* usage) {
    const std::lock_guard lock(mutex);
    const auto found = by_usage.find(usage);
    if (found != by_usage.end() && found->second.expired()) by_usage.erase(found);
  }

  std::mutex mutex;  // Taken once for each connection of a tenant.
  std::unordered_map<const TenantUsage*, std::weak_ptr<TenantBudget>> by_usage;
};

// The quotas of one shard.
struct ClientQuotaManager::ShardQuotas {
  explicit ShardQuotas(Shard& shard) : tenants(shard, thread_busy_time, std::random_device{}()) {}

  ClientQuotasImage quotas;
  LimitsPtr limits;  // The default quotas, or the static ones.  Null if no client has a quota.
  std::uint64_t version = 0;
  bool stops_producers = false;  // The factor of the static produce rate is 0.
  TenantScheduler tenants;
};

ClientQuotaManager::Settings ClientQuotaManager::Settings::from(const BrokerConfig& config) {
  auto quota = *StaticQuotaConfig::read(config.given());  // BrokerConfig::load() has checked it.
  return {{.client = {config.quota_window_num, config.quota_window_size_seconds * 1000},
           .controller = {config.controller_quota_window_num, config.controller_quota_window_size_seconds * 1000}},
          quota ? std::make_shared<const StaticQuotaConfig>(std::move(*quota)) : nullptr};
}

ClientQuotaManager::ClientQuotaManager(std::vector<Shard*> shards, Pool& pool, Settings settings,
                                       ApplyIpRates apply_ip_rates)
    : shards_(std::move(shards)),
      ip_quotas_(system_resolver(pool), std::move(apply_ip_rates)),
      settings_(std::move(settings)),
      scope_(std::make_shared<QuotaScope>(shards_, settings_, QuotaSensors::kEntitiesMax)),
      budgets_(std::make_shared<Budgets>()) {
  for (Shard* shard : shards_) parts_.push_back(std::make_unique<ShardQuotas>(*shard));
  if (settings_.static_quota)
    for (const auto& part : parts_) use_static_quota(*part, 1);
}

ClientQuotaManager::~ClientQuotaManager() = default;

Task<void> ClientQuotaManager::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if (!changes.is_snapshot && !changes.client_quotas) co_return;
  const ClientQuotasImage& quotas = image->client_quotas;
  if (version_ == 0 && quotas.all().empty()) co_return;  // There have never been quotas.
  ++version_;
  const LimitsPtr limits =
      has_quotas_of_clients(quotas) ? std::make_shared<const QuotaLimits>(default_limits(quotas)) : nullptr;
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    const auto use_there = [this, i, &quotas, &limits] {
      parts_[i]->quotas = quotas;
      return use(*parts_[i], limits, version_);
    };
    co_await call(*shards_[i], use_there);
  }
  ip_quotas_.update(quotas);
  log_info("Client quotas changed", field("entities", quotas.all().size()));
  if (settings_.static_quota && limits)
    log_warn("Ignored the quotas of users and client ids: client.quota.callback.class replaces them");
}

Task<void> ClientQuotaManager::use(ShardQuotas& on_shard, LimitsPtr limits, std::uint64_t version) {
  if (settings_.static_quota) co_return;
  on_shard.limits = std::move(limits);
  on_shard.version = version;
}

Task<void> ClientQuotaManager::set_produce_factor(double factor) {
  use_static_quota(*parts_[Shard::current()->id().value], factor);
  co_return;
}

void ClientQuotaManager::use_static_quota(ShardQuotas& on_shard, double produce_factor) const {
  constexpr double kUnreachableRate = 1e18;
  const StaticQuotaConfig& quota = *settings_.static_quota;
  const std::pair<QuotaType, double> rates[] = {{QuotaType::produce, quota.produce_bytes * produce_factor},
                                                {QuotaType::fetch, quota.fetch_bytes},
                                                {QuotaType::request, quota.request_percent}};
  std::shared_ptr<QuotaLimits> limits;
  for (const auto& [type, rate] : rates) {
    if (rate >= kUnreachableRate) continue;
    if (!limits) limits = std::make_shared<QuotaLimits>();
    limits->set(type, {}, {}, rate);
  }
  on_shard.limits = std::move(limits);
  on_shard.stops_producers = produce_factor == 0;
  ++on_shard.version;
}

void ClientQuotaManager::resolve_static(const ShardQuotas& on_shard, ClientThrottle& throttle) const {
  const bool is_limited = on_shard.limits && !settings_.static_quota->excluded_users.contains(throttle.user_);
  for (const QuotaType type : kAllQuotaTypes) {
    const auto limit = is_limited ? on_shard.limits->resolve(type, {}, {}) : std::nullopt;
    throttle.parts_[static_cast<std::size_t>(type)] =
        limit ? shared_by_all(*scope_, type, limit->bound) : ClientThrottle::Part();
  }
  throttle.payer_ = throttle.request() ? throttle.account_.get() : nullptr;
}

ClientThrottle* ClientQuotaManager::attend(std::shared_ptr<ClientThrottle>& cached, std::string_view user,
                                           std::string_view client_id) {
  ShardQuotas& on_shard = *parts_[Shard::current()->id().value];
  if (!cached) {
    if (on_shard.limits == nullptr) return nullptr;
    cached = std::make_shared<ClientThrottle>();
    cached->scope_ = scope_;
  }
  if (!cached->is_of(on_shard.version, user, client_id)) {
    cached->version_ = on_shard.version;
    cached->user_ = user;
    cached->client_id_ = client_id;
    if (settings_.static_quota)
      resolve_static(on_shard, *cached);
    else
      resolve(on_shard.quotas, on_shard.limits.get(), *cached);
  }
  return on_shard.limits == nullptr ? nullptr : cached.get();
}

ClientThrottle* ClientQuotaManager::attend(std::shared_ptr<ClientThrottle>& cached,
                                           const std::shared_ptr<const Tenant>& tenant, std::uint64_t version,
                                           std::string_view user, std::string_view client_id) {
  if (!cached) {
    const std::shared_ptr<TenantBudget> budget = budget_of(*tenant);
    cached = std::make_shared<ClientThrottle>(budget);
    cached->share_ = parts_[Shard::current()->id().value]->tenants.share_of(budget);
    cached->scope_ = std::shared_ptr<QuotaScope>(budget, &budget->client_quotas);
  }
  ClientThrottle& throttle = *cached;
  const bool has_guard = settings_.static_quota && settings_.static_quota->disk_guard;
  const bool is_stopped = has_guard && parts_[Shard::current()->id().value]->stops_producers;
  const std::uint64_t guard_version = is_stopped ? 1 : 0;
  // The version also changes with every other tenant, so it is not compared.
  if (throttle.tenant_ != tenant || !throttle.is_of(guard_version, user, client_id)) {
    const TenantLimits& limits = tenant->settings().limits;
    if (throttle.tenant_ != tenant) throttle.share_->budget().follow(limits, version, Shard::current()->clock().now());
    if (throttle.request()) throttle.collect_time();
    throttle.tenant_ = tenant;
    throttle.version_ = guard_version;
    throttle.user_ = user;
    throttle.client_id_ = client_id;
    const ClientQuotasImage& quotas = tenant->access()->client_quotas;
    const bool has_quotas = has_quotas_of_clients(quotas);
    const QuotaLimits defaults = has_quotas ? default_limits(quotas) : QuotaLimits();
    resolve(quotas, has_quotas ? &defaults : nullptr, throttle);
    if (is_stopped) {
      throttle.parts_[static_cast<std::size_t>(QuotaType::produce)] =
          shared_by_all(*throttle.scope_, QuotaType::produce, 0);
    }
    throttle.unlimited_in_ = has_guard || has_quotas || has_rate_limit(limits) ? nullptr : tenant.get();
    throttle.is_sampled_ = !throttle.request() && !limits.cpu_percent;
    if (!throttle.request() && limits.cpu_percent) throttle.payer_ = throttle.share_->meter().exact_payer();
  }
  return throttle.unlimited_in_ == nullptr ? &throttle : nullptr;
}

std::shared_ptr<TenantBudget> ClientQuotaManager::budget_of(const Tenant& tenant) {
  const std::lock_guard lock(budgets_->mutex);
  std::weak_ptr<TenantBudget>& entry = budgets_->by_usage[tenant.usage().get()];
  if (auto budget = entry.lock()) return budget;
  const auto destroy = [budgets = budgets_](const TenantBudget* unused) {
    budgets->remove_expired(unused->usage.get());
    delete unused;
  };
  std::shared_ptr<TenantBudget> budget(new TenantBudget(tenant.usage(), shards_, settings_), destroy);
  entry = budget;
  return budget;
}

// `defaults` is null if no client has a quota.
void ClientQuotaManager::resolve(const ClientQuotasImage& quotas, const QuotaLimits* defaults,
                                 ClientThrottle& throttle) {
  QuotaLimits limits;
  if (defaults != nullptr) {
    const Name any, user = throttle.user_, client_id = throttle.client_id_;
    limits = *defaults;
    add_limits(quotas, user, std::nullopt, limits);
    add_limits(quotas, user, any, limits);
    add_limits(quotas, user, client_id, limits);
    add_limits(quotas, any, client_id, limits);
    add_limits(quotas, std::nullopt, client_id, limits);
  }
  for (const QuotaType type : kAllQuotaTypes) {
    auto limit = limits.resolve(type, throttle.user_, throttle.client_id_);
    if (type == QuotaType::controller_mutation) {
      throttle.mutations_ = std::move(limit);
      continue;
    }
    ClientThrottle::Part part;
    if (limit) part = {throttle.scope_->share(limit->entity), limit->bound};
    throttle.parts_[static_cast<std::size_t>(type)] = std::move(part);
  }
  throttle.payer_ = throttle.request() ? throttle.account_.get() : nullptr;
}

}  // namespace muir::server
