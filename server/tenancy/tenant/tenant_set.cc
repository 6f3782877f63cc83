#include "server/tenancy/tenant/tenant_set.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

using TenantPtr = TenantSet::TenantPtr;

constexpr std::string_view kDecimalDigits = "0123456789";

std::uint64_t next_version() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

template <class Index>
void add_matches(const Index& index, std::string_view key, std::vector<TenantPtr>& found) {
  for (auto [at, end] = index.equal_range(key); at != end; ++at)
    if (std::ranges::find(found, at->second) == found.end()) found.push_back(at->second);
}

TenantPtr only_one(const std::vector<TenantPtr>& found) { return found.size() == 1 ? found.front() : nullptr; }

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

bool overlap(const std::string& a, const std::string& b) {
  return a == b || std::ranges::count(patterns_of(a), b) > 0 || std::ranges::count(patterns_of(b), a) > 0;
}

}  // namespace

TenantSet::TenantSet(Tenants tenants) : version_(next_version()), tenants_(std::move(tenants)) {
  for (const auto& [name, tenant] : tenants_) {
    for (const std::string& listener : tenant->settings().listeners) by_listener_.emplace(listener, tenant);
    for (const std::string& host : hosts_of(tenant->settings())) by_host_.emplace(host, tenant);
    for (const auth::Principal& one : tenant->settings().principals) by_principal_.emplace(one.to_string(), tenant);
  }
}

std::vector<TenantPtr> TenantSet::with_host(std::string_view host) const {
  std::vector<TenantPtr> found;
  add_matches(by_host_, host, found);
  for (const std::string& pattern : patterns_of(host)) add_matches(by_host_, pattern, found);
  return found;
}

TenantSet::Choice TenantSet::by_address(std::string_view listener, std::string_view server_name) const {
  std::vector<TenantPtr> found;
  add_matches(by_listener_, listener, found);
  if (!found.empty()) return {only_one(found), found.size() == 1};
  return {only_one(with_host(server_name)), false};
}

TenantPtr TenantSet::by_principal(const auth::Principal& principal) const {
  std::vector<TenantPtr> found;
  add_matches(by_principal_, principal.to_string(), found);
  return only_one(found);
}

ConfigResult<> TenantSet::check_addresses(const TenantSettings& wanted) const {
  const auto taken = [](std::string_view what, std::string_view address, const Tenant& owner) {
    return invalid_config(fmt::format("The {} {} belongs to the tenant {}", what, address, owner.name()));
  };
  for (const auto& [listener, owner] : by_listener_) {
    if (owner->name() != wanted.name && std::ranges::count(wanted.listeners, listener) > 0)
      return taken("listener", listener, *owner);
  }
  for (const std::string& host : hosts_of(wanted)) {
    for (const auto& [other, owner] : by_host_)
      if (owner->name() != wanted.name && overlap(host, other)) return taken("host name", host, *owner);
  }
  return {};
}

}  // namespace muir::server
