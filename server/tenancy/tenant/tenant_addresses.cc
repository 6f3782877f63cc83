#include "server/tenancy/tenant/tenant_addresses.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

using HostList = std::vector<std::string>;

void add_once(HostList& hosts, const std::string& host) {
  if (std::ranges::count(hosts, host) == 0) hosts.push_back(host);
}

std::string first_hosts(const HostList& hosts) {
  constexpr std::size_t kShownMax = 5;
  const std::span shown(hosts.data(), std::min(hosts.size(), kShownMax));
  const std::size_t more = hosts.size() - shown.size();
  return fmt::format("{}{}", fmt::join(shown, ", "), more > 0 ? fmt::format(" and {} more", more) : "");
}

// Compares the host names of one tenant with the certificates that its clients get there.
class HostCheck {
 public:
  HostCheck(const TenantSettings& settings, const TenantEndpoints& endpoints) : settings_(settings) {
    if (settings.security && settings.security->has_credentials()) own_ = &settings.security->certificates();
    for (const TenantEndpoint& endpoint : endpoints) {
      const bool is_own = std::ranges::count(settings.listeners, endpoint.listener) > 0;
      if (is_own || settings.listeners.empty()) by_broker_[endpoint.node_id].push_back(&endpoint);
    }
  }

  void check_hosts(std::int32_t next_number, TenantAddresses& result) {
    const std::string& pattern = settings_.advertised_host;
    result.hosts = settings_.server_names;
    if (pattern.find(TenantSettings::kNodeInHost) != std::string::npos)
      result.next_host = host_of_node(pattern, next_number);
    HostList missing;
    for (const auto& [node_id, endpoints] : by_broker_) {
      HostList hosts;
      for (const TenantEndpoint* const endpoint : endpoints)
        add_once(hosts, pattern.empty() ? endpoint->host : host_of_node(pattern, endpoint->number));
      result.hosts_of_brokers[node_id] = join(hosts, ",");
      for (const std::string& host : hosts) add_once(result.hosts, host);
      // The listener's own name is the operator's concern, unless the tenant's certificate is presented there.
      if (pattern.empty() && (!has_certificate() || settings_.listeners.empty())) hosts.clear();
      hosts.insert(hosts.end(), settings_.server_names.begin(), settings_.server_names.end());
      for (const std::string& host : hosts)
        if (!is_covered(host, endpoints)) add_once(missing, host);
    }
    const std::string_view whose = has_certificate() ? "the tenant's certificate" : "the listener's certificate";
    if (!missing.empty()) problems_.push_back(fmt::format("{} does not name {}", whose, first_hosts(missing)));
    const auto covers_next = [&](const auto& broker) { return is_covered(result.next_host, broker.second); };
    if (!result.next_host.empty() && !by_broker_.empty() && std::ranges::none_of(by_broker_, covers_next))
      warnings_.push_back(fmt::format("{} does not name {}, which the next broker needs", whose, result.next_host));
  }

  void check_advertised_host() {
    if (settings_.server_names.empty() || !settings_.advertised_host.empty()) return;
    const auto keeps_tenant = [this](const TenantEndpoint* one) {
      return std::ranges::count(settings_.server_names, one->host) > 0;
    };
    const bool needs_name = settings_.listeners.empty() && settings_.principals.empty();
    if (by_broker_.size() > 1)
      problems_.emplace_back("server.names needs advertised.host, because the cluster has several brokers");
    else if (needs_name && !by_broker_.empty() && std::ranges::none_of(by_broker_.begin()->second, keeps_tenant))
      problems_.emplace_back("server.names needs advertised.host, because the broker advertises another name");
    else
      warnings_.emplace_back("server.names needs advertised.host before a second broker is added");
  }

  // One of several CAs may have expired without harm.
  void check_validity(std::int64_t now_ms) {
    if (own_ == nullptr) return;
    const std::chrono::sys_time now{std::chrono::milliseconds(now_ms)};
    const auto ends_soon = [now](auto expiry) { return expiry && *expiry < now + TenantAddresses::kExpiryNotice; };
    if (own_->server_expiry && *own_->server_expiry <= now)
      problems_.emplace_back("the tenant's certificate has expired");
    else if (ends_soon(own_->server_expiry))
      warnings_.emplace_back("the tenant's certificate expires within two weeks");
    constexpr std::chrono::minutes kClockDifferenceMax{5};
    if (own_->server_start > now + kClockDifferenceMax)
      problems_.emplace_back("the tenant's certificate is not valid yet");
    if (!own_->is_for_servers)
      problems_.emplace_back("the tenant's certificate lacks the extended key usage serverAuth");
    if (ends_soon(own_->authority_expiry)) warnings_.emplace_back("a CA of the tenant has less than two weeks left");
  }

  std::string problem() const { return join(problems_, "; "); }
  std::string warning() const { return join(warnings_, "; "); }

 private:
  using Endpoints = std::vector<const TenantEndpoint*>;

  bool has_certificate() const { return own_ != nullptr && own_->server_expiry; }

  // A name may be meant for only one of the listeners of a broker.
  bool is_covered(const std::string& host, const Endpoints& endpoints) const {
    if (has_certificate()) return own_->names.covers(host);
    const auto is_known = [](const TenantEndpoint* one) { return one->certificate.has_value(); };
    const auto covers = [&host](const TenantEndpoint* one) {
      return one->certificate && one->certificate->covers(host);
    };
    return std::ranges::none_of(endpoints, is_known) || std::ranges::any_of(endpoints, covers);
  }

  const TenantSettings& settings_;
  const TenantCertificates* own_ = nullptr;
  std::map<std::int32_t, Endpoints> by_broker_;
  std::vector<std::string> problems_;
  std::vector<std::string> warnings_;
};

}  // namespace

TenantAddresses TenantAddresses::check(const Tenant& tenant, const TenantEndpoints& endpoints, std::int64_t now_ms) {
  TenantAddresses result;
  HostCheck check(tenant.settings(), endpoints);
  check.check_hosts(tenant.nodes().last_number() + 1, result);
  check.check_advertised_host();
  check.check_validity(now_ms);
  result.problem = check.problem();
  result.warning = check.warning();
  return result;
}

bool AddressTroubles::update(const std::shared_ptr<const TenantSet>& tenants, const TenantEndpoints& endpoints,
                             std::int64_t now_ms) {
  constexpr std::int64_t kHourMs = 3'600'000;
  constexpr int kChecksMax = 200;
  if (std::exchange(hour_, now_ms / kHourMs) != now_ms / kHourMs || endpoints_ != endpoints) {
    endpoints_ = endpoints;
    version_ = 0;
    for (auto& [name, checked] : checked_) checked.tenant = nullptr;
  }
  if (version_ == tenants->version()) return true;
  std::erase_if(checked_, [&tenants](const auto& one) {
    const bool is_removed = tenants->all().find(one.first) == nullptr;
    if (is_removed) troubles().clear(Job::tenant_address, one.first);
    return is_removed;
  });
  int checks = 0;
  for (const auto& [name, tenant] : tenants->all()) {
    Checked& checked = checked_[name];
    if (checked.tenant == tenant) continue;
    if (++checks > kChecksMax) return false;
    checked = {tenant, tenant->is_active() ? TenantAddresses::check(*tenant, endpoints, now_ms).problem : ""};
    if (checked.problem.empty()) troubles().clear(Job::tenant_address, name);
  }
  // The list has a limit, so a problem that was left out may have room now.
  for (const auto& [name, checked] : checked_)
    if (!checked.problem.empty()) troubles().report(Job::tenant_address, name, checked.problem);
  version_ = tenants->version();
  return true;
}

}  // namespace muir::server
