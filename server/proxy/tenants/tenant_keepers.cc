#include "server/proxy/tenants/tenant_keepers.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "server/client/connection/dialer.h"
#include "server/config/files/config_text.h"
#include "server/proxy/tenants/owner_rounds.h"
#include "server/runtime/log.h"
#include "server/transport/remote_cluster.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kKeeperTimeout{5'000};

std::string servers_of(const RouteSettings& route) {
  std::vector<std::string> servers(route.bootstrap_servers.size());
  std::ranges::transform(route.bootstrap_servers, servers.begin(), &NodeAddress::to_string);
  return join(servers, ",");
}

std::string key_of_keeper(const RouteSettings& route) { return servers_of(route) + "/" + route.tenants_topic; }

// Returns why the proxy cannot keep a topic in the cluster of a listener, or an empty text.
std::string_view why_without_keeper(const RouteSettings& route) {
  if (route.tenants_topic.empty()) return "muir.proxy.tenants.topic is empty";
  if (route.link) return "the listener follows a link";
  return route.passes_credentials && !route.login ? "the proxy has no login in muir.proxy.upstream.sasl.*" : "";
}

bool can_use_listener(const TenantSettings& tenant, const RouteSettings& route) {
  const bool has_only_listeners = !tenant.listeners.empty() && tenant.server_names.empty() && tenant.principals.empty();
  return route.addresses.has_tenants &&
         (!has_only_listeners || std::ranges::count(tenant.listeners, route.listener.listener_name) > 0);
}

std::vector<GatedTenant> gated_tenants(const ProxySettings& settings, const TenantGates& gates) {
  std::vector<GatedTenant> tenants;
  for (const auto& [name, gate] : gates) {
    const ProxySettings::OfTenant& entry = settings.tenants.at(name);
    const TenantSettings& own = entry.tenant->settings();
    WantedTenant wanted{.name = name, .cluster_id = gate->cluster_id, .is_deleted = own.state == TenantState::deleting};
    if (const auto adopted = entry.keys.find(ProxySettings::kAdoptKey); adopted != entry.keys.end())
      wanted.adopted_id = trim(adopted->second);
    if (!own.is_open_by_default()) wanted.enforces_acls = own.enforces_acls();
    tenants.push_back({std::move(wanted), gate});
  }
  return tenants;
}

void warn_of_ignored_deletions(const ProxySettings& settings, const RouteSettings& route) {
  for (const auto& [name, entry] : settings.tenants) {
    const TenantSettings& tenant = entry.tenant->settings();
    if (tenant.state != TenantState::deleting || !can_use_listener(tenant, route)) continue;
    log_error("Cannot delete the data of a tenant: do not use its name again", field("tenant", name),
              field("listener", route.listener.listener_name), field("why", why_without_keeper(route)));
  }
}

}  // namespace

class TenantKeeper {
 public:
  struct Orders {
    RouteSettings route;
    std::vector<GatedTenant> tenants;
  };

  TenantKeeper(Pool& pool, Orders orders)
      : pool_(pool),
        remote_(std::make_shared<RemoteCluster>(RemoteCluster::Settings{orders.route.bootstrap_servers})),
        orders_(std::move(orders)),
        thread_([this] { run(); }) {}

  ~TenantKeeper() {
    {
      const std::lock_guard lock(mutex_);
      is_stopping_ = true;
      if (dialer_ != nullptr) dialer_->interrupt();
    }
    changed_.notify_one();
    thread_.join();
  }

  void give(Orders orders) {
    const std::lock_guard lock(mutex_);
    // The thread may have waited for the cluster since the last orders.
    if (orders_) {
      std::set<std::string_view> named;
      for (const GatedTenant& tenant : orders.tenants) named.insert(tenant.gate->cluster_id);
      for (GatedTenant& tenant : orders_->tenants)
        if (tenant.wanted.is_deleted && !named.contains(tenant.gate->cluster_id))
          orders.tenants.push_back(std::move(tenant));
    }
    orders_ = std::move(orders);
    changed_.notify_one();
  }

 private:
  // Returns false if the keeper is to stop, or has new orders.
  bool pause(milliseconds time) {
    std::unique_lock lock(mutex_);
    return !changed_.wait_for(lock, time, [this] { return is_stopping_ || orders_; });
  }

  void show_dialer(const Dialer* dialer) {
    const std::lock_guard lock(mutex_);
    dialer_ = dialer;
  }

  // Returns the reason of a failure, or an empty text if it has been asked to return.
  std::string run_rounds(const RouteSettings& route, OwnerRounds& rounds, Backoff& backoff) {
    NodeSecuritySettings wanted = route.security;
    wanted.login = route.login;
    const auto security = NodeSecurity::load(wanted);
    if (!security) return security.error().message;
    const Dialer dialer(*security, pool_,
                        {.client_id = "muir-proxy-tenants",
                         .setup_timeout = kKeeperTimeout,
                         .login_timeout = kKeeperTimeout,
                         .remote = remote_});
    if (route.writes_proxy_header) dialer.write_proxy_headers();
    operations::ClusterConnection cluster(servers_of(route), dialer, {.timeout = kKeeperTimeout});
    show_dialer(&dialer);
    operations::OperationResult<milliseconds> next = milliseconds{0};
    while (next && pause(*next)) {
      next = rounds.run(cluster);
      if (!next) break;
      rounds.report_failure("");
      backoff.reset();
    }
    show_dialer(nullptr);
    return next ? "" : next.error().to_string();
  }

  // Each attempt has new connections, and reads the certificates again.
  void run() {
    Backoff backoff(milliseconds{20}, 2 * OwnerRounds::kInterval);
    std::optional<OwnerRounds> rounds;
    RouteSettings route;
    for (std::string failure;;) {
      std::unique_lock lock(mutex_);
      if (is_stopping_) return;
      std::optional<Orders> orders = std::exchange(orders_, std::nullopt);
      lock.unlock();
      if (orders) {
        route = std::move(orders->route);
        if (!rounds) rounds.emplace(route.tenants_topic, servers_of(route));
        rounds->set_tenants(std::move(orders->tenants));
      }
      if (!failure.empty()) {
        rounds->report_failure(std::exchange(failure, ""));
        if (!orders) pause(backoff.next());
        continue;
      }
      failure = run_rounds(route, *rounds, backoff);
    }
  }

  Pool& pool_;
  const std::shared_ptr<RemoteCluster> remote_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<Orders> orders_;  // Those that the thread has not taken yet.
  const Dialer* dialer_ = nullptr;
  bool is_stopping_ = false;
  std::thread thread_;  // Last, because it uses the other members.
};

TenantKeepers::TenantKeepers(Pool& pool) : pool_(pool) {}

TenantKeepers::~TenantKeepers() = default;

void TenantKeepers::stop() { running_.clear(); }

TenantGatesOfListeners TenantKeepers::gates_for(const ProxySettings& settings) const {
  std::map<std::string, std::shared_ptr<TenantGates>> by_keeper;
  TenantGatesOfListeners by_listener;
  for (const RouteSettings& route : settings.routes) {
    if (!route.addresses.has_tenants || !why_without_keeper(route).empty()) continue;
    const auto before = running_.find(key_of_keeper(route));
    std::shared_ptr<TenantGates>& gates = by_keeper[key_of_keeper(route)];
    if (!gates) gates = std::make_shared<TenantGates>();
    by_listener[route.listener.listener_name] = gates;
    for (const auto& [name, entry] : settings.tenants) {
      if (!can_use_listener(entry.tenant->settings(), route)) continue;
      std::shared_ptr<TenantGate>& gate = (*gates)[name];
      if (before != running_.end() && before->second.gates->contains(name)) gate = before->second.gates->at(name);
      if (!gate || gate->cluster_id != entry.tenant->cluster_id())
        gate = std::make_shared<TenantGate>(entry.tenant->cluster_id());
    }
  }
  return by_listener;
}

void TenantKeepers::apply(const ProxySettings& settings, const TenantGatesOfListeners& gates) {
  std::map<std::string, Running> next;
  for (const RouteSettings& route : settings.routes) {
    const auto own = gates.find(route.listener.listener_name);
    if (own == gates.end()) warn_of_ignored_deletions(settings, route);
    const std::string key = key_of_keeper(route);
    if (own == gates.end() || next.contains(key) || (own->second->empty() && !running_.contains(key))) continue;
    TenantKeeper::Orders orders{route, gated_tenants(settings, *own->second)};
    Running& running = next[key] = {std::move(running_[key].keeper), own->second};
    if (running.keeper) {
      running.keeper->give(std::move(orders));
    } else {
      running.keeper = std::make_unique<TenantKeeper>(pool_, std::move(orders));
    }
  }
  running_ = std::move(next);
}

}  // namespace muir::server
