#include "server/proxy/tenants/name_owner.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/base/java_integer.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

using OwnerState = NameOwner::State;
using Access = OwnerDecision::Access;

constexpr std::array<std::string_view, 5> kOwnerStates{"active", "kept", "deleting", "deleted", "unknown"};
constexpr std::size_t kOwnerBytesMax = 1000;
constexpr std::int64_t kOwnerVersionMax = std::int64_t{1} << 62;

NameOwner next_owner(const WantedTenant& tenant, const NameOwner* owner, OwnerState state) {
  return {tenant.name, owner == nullptr ? 1 : owner->version + 1, tenant.cluster_id, state,
          tenant.enforces_acls.value_or(false)};
}

OwnerDecision refuse_tenant(std::string problem) { return {.access = Access::refuse, .problem = std::move(problem)}; }

OwnerDecision decide_deletion(const WantedTenant& tenant, const NameOwner* owner, std::optional<bool> has_data) {
  OwnerDecision decision{.access = Access::refuse};
  const bool is_own = owner != nullptr && owner->cluster_id == tenant.cluster_id;
  const bool is_adopted = owner != nullptr && owner->cluster_id == tenant.adopted_id;
  if (owner == nullptr) {
    decision.needs_inventory = !has_data;
    if (has_data) decision.record = next_owner(tenant, owner, *has_data ? OwnerState::kept : OwnerState::deleted);
  } else if (is_own && owner->state == OwnerState::deleting) {
    decision.needs_inventory = !has_data;
    decision.removes_data = has_data.has_value();
    if (has_data == false) decision.record = next_owner(tenant, owner, OwnerState::deleted);
  } else if (is_own ? owner->state == OwnerState::active || (is_adopted && owner->state == OwnerState::kept)
                    : is_adopted) {
    decision.record = next_owner(tenant, owner, OwnerState::deleting);
  } else if (owner->state != OwnerState::deleted) {
    decision.problem = fmt::format(
        "It is not deleted, because {}. To delete the data, set adopt.cluster.id={}",
        is_own ? "no proxy of this release has served it" : "its name belongs to a tenant with another secret",
        owner->cluster_id);
  }
  return decision;
}

OwnerDecision decide_for_owner(const WantedTenant& tenant, const NameOwner& owner) {
  if (owner.state == OwnerState::deleting || owner.state == OwnerState::deleted)
    return refuse_tenant("It has been deleted. A new tenant of this name needs another secret");
  // Another proxy may have got super.users a moment before this one.
  if (owner.enforces_acls && !tenant.enforces_acls && !tenant.is_served)
    return refuse_tenant(std::string(kAclsWouldEnd));
  OwnerDecision decision{.access = Access::serve};
  if (owner.state == OwnerState::kept || tenant.enforces_acls.value_or(owner.enforces_acls) != owner.enforces_acls)
    decision.record = next_owner(tenant, &owner, OwnerState::active);
  return decision;
}

OwnerDecision decide_for_successor(const WantedTenant& tenant, const NameOwner& owner, std::optional<bool> has_data) {
  OwnerDecision take_over{.record = next_owner(tenant, &owner, OwnerState::active)};
  if (owner.cluster_id == tenant.adopted_id) {
    const bool ends_acls = owner.state == OwnerState::active && owner.enforces_acls && !tenant.enforces_acls;
    return ends_acls ? refuse_tenant(std::string(kAclsWouldEnd)) : take_over;
  }
  if (owner.state == OwnerState::deleting)
    return {.problem = "The deletion of the last tenant of this name is not complete"};
  if (owner.state == OwnerState::deleted && !has_data) return {.needs_inventory = true};
  if (owner.state == OwnerState::deleted && !*has_data) return take_over;
  return refuse_tenant(fmt::format(
      "{}. Set adopt.cluster.id={} to give that data to this tenant, or together with state=deleted to delete it",
      owner.state == OwnerState::deleted ? "The cluster has topics or groups with its prefix"
                                         : "Its name and data belong to a tenant with another secret",
      owner.cluster_id));
}

}  // namespace

std::optional<NameOwner> NameOwner::parse(std::string_view key, std::string_view value) {
  const std::size_t slash = key.find('/');
  if (slash == std::string_view::npos || !check_tenant_name(key.substr(0, slash))) return std::nullopt;
  const auto version = parse_java_integer<std::int64_t>(key.substr(slash + 1));
  if (!version || *version < 1 || *version > kOwnerVersionMax) return std::nullopt;
  NameOwner owner{.name = std::string(key.substr(0, slash)), .version = *version};
  for (const std::string& part : split_list(value.substr(0, kOwnerBytesMax))) {
    const std::string_view text = std::string_view(part).substr(part.find('=') + 1);
    const auto* const state = std::ranges::find(kOwnerStates, text);
    if (part.starts_with("cluster.id=") && Uuid::parse(text)) owner.cluster_id = text;
    if (part.starts_with("state=") && state != kOwnerStates.end())
      owner.state = static_cast<State>(state - kOwnerStates.begin());
    if (part == "acls=true") owner.enforces_acls = true;
  }
  if (owner.cluster_id.empty()) owner.state = State::unknown;
  return owner;
}

std::string NameOwner::key() const { return fmt::format("{}/{}", name, version); }

std::string NameOwner::value() const {
  return fmt::format("cluster.id={},state={},acls={}", cluster_id, kOwnerStates.at(static_cast<std::size_t>(state)),
                     enforces_acls);
}

OwnerDecision decide_by_owner(const WantedTenant& tenant, const NameOwner* owner, std::optional<bool> has_data) {
  if (owner != nullptr && owner->state == OwnerState::unknown)
    return refuse_tenant("This release cannot read the record about its name. Upgrade this proxy");
  if (tenant.is_deleted) return decide_deletion(tenant, owner, has_data);
  // The data of a name without a record is that of a tenant of an earlier release.
  if (owner == nullptr) return {.access = Access::serve, .record = next_owner(tenant, owner, OwnerState::active)};
  return owner->cluster_id == tenant.cluster_id ? decide_for_owner(tenant, *owner)
                                                : decide_for_successor(tenant, *owner, has_data);
}

}  // namespace muir::server
