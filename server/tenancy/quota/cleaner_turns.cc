#include "server/tenancy/quota/cleaner_turns.h"

#include <algorithm>

#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {

std::shared_ptr<const Tenant> CleanerTurns::owner_of(std::string_view topic) const {
  const TenantSet* const tenants = tenants_->current();
  return tenants == nullptr ? nullptr : tenants->owner_of(topic);
}

std::string CleanerTurns::tenant_of(std::string_view topic) const {
  const auto tenant = tenants_ == nullptr ? nullptr : owner_of(topic);
  return tenant ? tenant->name() : "";
}

std::optional<Instant> CleanerTurns::place_of(std::string_view topic, Instant now) const {
  if (next_turns_.empty()) return Instant::min();
  const auto tenant = owner_of(topic);
  const auto found = next_turns_.find(tenant ? tenant->name() : "");
  if (found == next_turns_.end()) return Instant::min();
  if (found->second > now && tenant && tenant->settings().limits.cpu_percent) return std::nullopt;
  return found->second;
}

void CleanerTurns::count(std::string_view topic, std::chrono::nanoseconds time, Instant now) {
  if (tenants_ == nullptr) return;
  const auto tenant = owner_of(topic);
  const auto percent = tenant ? tenant->settings().limits.cpu_percent : std::nullopt;
  Instant& next_turn = next_turns_[tenant ? tenant->name() : ""];
  next_turn = percent ? std::max(next_turn, now - time) + time * 100 / *percent : now;
  if (!tenant) return;
  tenant->usage()->cpu_microseconds += std::chrono::round<std::chrono::microseconds>(time).count();
  tenant->usage()->note_change();
}

void CleanerTurns::reset_order(Instant now) {
  std::erase_if(next_turns_, [now](const auto& item) { return item.second <= now; });
}

}  // namespace muir::server
