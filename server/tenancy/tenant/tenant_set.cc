#include "server/tenancy/tenant/tenant_set.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {
namespace {

using TenantPtr = TenantSet::TenantPtr;

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::string_view kNodeAdvice =
    ": {node} stands for any number. With advertised.host={node}-NAME.DOMAIN no two tenants conflict";

std::uint64_t next_version() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

// Returns every pattern that `host` matches, with one sequence of its digits replaced by the placeholder.
std::vector<std::string> patterns_of(std::string_view host) {
  std::vector<std::string> patterns;
  for (std::size_t begin = host.find_first_of(kDecimalDigits); begin != std::string_view::npos;) {
    const std::size_t end = std::min(host.find_first_not_of(kDecimalDigits, begin), host.size());
    patterns.push_back(fmt::format("{}{}{}", host.substr(0, begin), TenantSettings::kNodeInHost, host.substr(end)));
    begin = host.find_first_of(kDecimalDigits, end);
  }
  return patterns;
}

std::vector<std::string> hosts_of(const TenantSettings& settings) {
  std::vector<std::string> hosts = settings.server_names;
  // A tenant that is chosen by listener or principal may share its advertised host with others.
  if (!hosts.empty() && !settings.advertised_host.empty()) hosts.push_back(settings.advertised_host);
  return hosts;
}

bool have_same_keys(const TenantSettings& a, const TenantSettings& b) {
  return a.listeners == b.listeners && a.server_names == b.server_names && a.advertised_host == b.advertised_host &&
         a.principals == b.principals;
}

bool have_same_logins(const Tenant& a, const Tenant& b) {
  return a.cluster_id() == b.cluster_id() && a.settings().state == b.settings().state &&
         a.settings().security == b.settings().security && have_same_keys(a.settings(), b.settings()) &&
         (a.access() == b.access() || a.access()->scram.all() == b.access()->scram.all());
}

}  // namespace

void TenantSet::Index::set(const std::string& key, const std::string& tenant, bool is_present) {
  if (is_present) {
    entries_.set({key, tenant}, true);
  } else {
    entries_.erase(std::pair(key, tenant));
  }
}

void TenantSet::Index::add_matches(std::string_view key, std::vector<std::string_view>& tenants) const {
  auto at = entries_.lower_bound(std::pair(std::string(key), std::string()));
  for (int count = 0; count < 2 && at != entries_.end() && at->first.first == key; ++count, ++at)
    if (std::ranges::count(tenants, at->first.second) == 0) tenants.emplace_back(at->first.second);
}

TenantSet::TenantSet(const Tenants& tenants) { apply(tenants); }

TenantSet TenantSet::with(const Tenants& changed) const {
  TenantSet next = *this;
  next.apply(changed);
  return next;
}

void TenantSet::apply(const Tenants& changed) {
  version_ = next_version();
  for (const auto& [name, tenant] : changed) {
    const TenantPtr before = find(name);
    if (!before || !tenant || !have_same_keys(before->settings(), tenant->settings())) {
      if (before) set_keys(before->settings(), false);
      if (tenant) set_keys(tenant->settings(), true);
    }
    const bool has_other_logins = !before || !tenant || !have_same_logins(*before, *tenant);
    if (has_other_logins) logins_version_ = version_;
    if (tenant) {
      tenants_.set(name, tenant);
      if (has_other_logins) logins_versions_.set(name, version_);
    } else {
      tenants_.erase(name);
      logins_versions_.erase(name);
    }
  }
}

std::uint64_t TenantSet::logins_version(std::string_view name) const {
  const std::uint64_t* const found = logins_versions_.find(name);
  return found != nullptr ? *found : logins_version_;
}

void TenantSet::set_keys(const TenantSettings& settings, bool are_present) {
  for (const std::string& listener : settings.listeners) by_listener_.set(listener, settings.name, are_present);
  for (const auth::Principal& one : settings.principals) by_principal_.set(one.to_string(), settings.name, are_present);
  for (const std::string& host : hosts_of(settings)) {
    by_host_.set(host, settings.name, are_present);
    if (host.find(TenantSettings::kNodeInHost) != std::string::npos) continue;
    for (const std::string& pattern : patterns_of(host)) by_pattern_.set(pattern, settings.name, are_present);
  }
}

TenantPtr TenantSet::find(std::string_view name) const {
  const TenantPtr* const found = tenants_.find(name);
  return found != nullptr ? *found : nullptr;
}

TenantPtr TenantSet::owner_of(std::string_view stored) const {
  const TenantPtr* const found = tenants_.find(stored.substr(0, stored.find('_')));
  return found != nullptr && (*found)->owns(stored) ? *found : nullptr;
}

TenantPtr TenantSet::only_one(const std::vector<std::string_view>& names) const {
  return names.size() == 1 ? find(names.front()) : nullptr;
}

std::vector<std::string_view> TenantSet::with_host(std::string_view host) const {
  std::vector<std::string_view> found;
  by_host_.add_matches(host, found);
  for (const std::string& pattern : patterns_of(host)) by_host_.add_matches(pattern, found);
  return found;
}

TenantSet::Choice TenantSet::by_address(std::string_view listener, std::string_view server_name) const {
  std::vector<std::string_view> found;
  by_listener_.add_matches(listener, found);
  if (!found.empty()) return {only_one(found), found.size() == 1};
  return {only_one(with_host(server_name)), false};
}

TenantPtr TenantSet::by_principal(const auth::Principal& principal) const {
  std::vector<std::string_view> found;
  by_principal_.add_matches(principal.to_string(), found);
  return only_one(found);
}

ConfigResult<> TenantSet::check_addresses(const TenantSettings& wanted) const {
  std::vector<std::string_view> owners;
  for (const std::string& listener : wanted.listeners) {
    by_listener_.add_matches(listener, owners);
    std::erase(owners, wanted.name);
    if (!owners.empty())
      return invalid_config(fmt::format("The listener {} belongs to the tenant {}", listener, owners.front()));
  }
  for (const std::string& host : hosts_of(wanted)) {
    owners = with_host(host);
    by_pattern_.add_matches(host, owners);
    std::erase(owners, wanted.name);
    if (owners.empty()) continue;
    const bool is_same_text = std::ranges::count(hosts_of(find(owners.front())->settings()), host) > 0;
    return invalid_config(fmt::format("The host name {} belongs to the tenant {}{}", host, owners.front(),
                                      is_same_text ? "" : kNodeAdvice));
  }
  return {};
}

}  // namespace muir::server
