#include "server/broker/tenants/tenant_table.h"

#include <utility>

#include "server/runtime/log.h"
#include "server/tenancy/tenant/translation_state.h"

namespace muir::server {
namespace {

using Entry = TenantTable::Entry;
using Value = std::optional<std::string_view>;

// Returns whether the map has changed.
bool set(ConfigMap& map, std::string_view key, Value value) {
  const auto found = map.find(key);
  if ((found == map.end() ? Value() : Value(found->second)) == value) return false;
  if (value) {
    map.insert_or_assign(std::string(key), *value);
  } else {
    map.erase(found);
  }
  return true;
}

// The id of the key is the metadata record that removes the value.
bool apply_access(Entry& entry, std::string_view id, Value value) {
  const bool existed = entry.access_records.contains(id);
  if (!set(entry.access_records, id, value)) return false;
  MetadataChanges ignored;
  Result<> applied = ok();
  if (existed) applied = entry.access.apply(as_bytes(id), ignored);
  if (value) applied = entry.access.apply(as_bytes(*value), ignored);
  if (!applied) log_warn("Ignored a record about a tenant's users", field("error", applied.error().message()));
  return true;
}

bool is_storage_full(const TenantSettings& settings, const Entry& entry) {
  return settings.limits.stored_bytes && entry.total_usage().stored_bytes >= *settings.limits.stored_bytes;
}

// Figures change all the time, and concern requests only when the tenant reaches or leaves its limit.
bool apply_usage(Entry& entry, std::string_view id, Value value) {
  const auto node_id = parse_node_id(id);
  if (!node_id) return false;
  if (value) {
    entry.usage[*node_id] = UsageFigures::parse(*value);
  } else {
    entry.usage.erase(*node_id);
  }
  return entry.tenant && entry.tenant->is_storage_full() != is_storage_full(entry.tenant->settings(), entry);
}

}  // namespace

bool Entry::is_deleted() const {
  const auto state = settings.find("state");
  return state != settings.end() && state->second == "deleted";
}

UsageFigures Entry::total_usage() const {
  UsageFigures total;
  for (const auto& [node_id, figures] : usage) total += figures;
  return total;
}

void TenantTable::apply(std::string_view key_text, Value value) {
  const auto key = TenantKey::parse(key_text);
  if (!key) return;
  if (key->tenant.empty()) {
    if (key->kind == TenantKey::kNode) apply_node(key->id, value);
    return;
  }
  const auto at = entries_.try_emplace(std::string(key->tenant)).first;
  Entry& entry = at->second;
  bool has_changed = false;
  if (key->kind == TenantKey::kSetting) has_changed = set(entry.settings, key->id, value);
  if (key->kind == TenantKey::kAccess) has_changed = apply_access(entry, key->id, value);
  if (key->kind == TenantKey::kUsage) has_changed = apply_usage(entry, key->id, value);
  entry.is_changed |= has_changed;
  is_changed_ |= has_changed;
  if (entry.settings.empty() && entry.access_records.empty() && entry.usage.empty()) entries_.erase(at);
}

// Two brokers may number a new node at the same time.  Its lowest number counts.
void TenantTable::apply_node(std::string_view number_text, Value node_id_text) {
  const auto number = parse_node_id(number_text);
  const auto node_id = parse_node_id(node_id_text.value_or(""));
  if (!number) return;
  if (node_id) {
    node_ids_[*number] = *node_id;
  } else {
    node_ids_.erase(*number);
  }
  auto nodes = std::make_shared<NodeNumbers>();
  for (const auto& [one_number, one_id] : node_ids_)
    if (!nodes->number_of(one_id)) nodes->set(one_id, one_number);
  nodes_ = std::move(nodes);
  for (auto& [name, entry] : entries_) entry.is_changed = true;
  is_changed_ = true;
}

void TenantTable::rebuild(const std::string& name, Entry& entry) {
  entry.tenant = nullptr;
  if (!entry.exists()) return;
  auto settings = TenantSettings::parse(name, entry.settings);
  if (!settings) {
    log_error("Refusing the clients of a tenant: its settings are not valid", field("tenant", name),
              field("why", settings.error().message));
    return;
  }
  std::shared_ptr<TenantUsage> usage = std::make_shared<TenantUsage>();
  if (last_set_) {
    const auto before = last_set_->find(name);
    if (before && before->settings().secret == settings->secret) usage = before->usage();
  }
  const bool is_full = is_storage_full(*settings, entry);
  entry.tenant = std::make_shared<const Tenant>(Tenant::Parts{
      std::move(*settings), std::make_shared<const MetadataImage>(entry.access), nodes_, std::move(usage), is_full});
}

std::shared_ptr<const TenantSet> TenantTable::take_set() {
  if (!std::exchange(is_changed_, false)) return nullptr;
  TenantSet::Tenants tenants;
  for (auto& [name, entry] : entries_) {
    if (std::exchange(entry.is_changed, false)) rebuild(name, entry);
    if (entry.tenant) tenants.emplace(name, entry.tenant);
  }
  last_set_ = std::make_shared<const TenantSet>(std::move(tenants));
  return last_set_;
}

void TenantTable::clear() {
  entries_.clear();
  node_ids_.clear();
  nodes_ = std::make_shared<NodeNumbers>();
  is_changed_ = true;
}

const Entry* TenantTable::find(std::string_view name) const {
  const auto found = entries_.find(name);
  return found != entries_.end() && found->second.exists() ? &found->second : nullptr;
}

TenantRecords TenantTable::removal_of(std::string_view name) const {
  const auto found = entries_.find(name);
  if (found == entries_.end()) return {};
  const Entry& entry = found->second;
  TenantRecords records;
  const auto remove = [&](std::string_view kind, std::string_view id) {
    records.push_back({TenantKey{name, kind, id}.to_string(), std::nullopt});
  };
  for (const auto& [id, value] : entry.access_records) remove(TenantKey::kAccess, id);
  for (const auto& [node_id, figures] : entry.usage) remove(TenantKey::kUsage, std::to_string(node_id));
  for (const auto& [key, value] : entry.settings)
    if (key != "secret" && key != "state") remove(TenantKey::kSetting, key);
  // Only keys that exist: another broker may be creating a tenant of this name while its late records are removed.
  for (const std::string_view key : {"secret", "state"})
    if (entry.settings.contains(key)) remove(TenantKey::kSetting, key);
  return records;
}

}  // namespace muir::server
