#include "server/broker/tenants/tenant_table.h"

#include <cmath>
#include <utility>

#include "server/broker/tenants/rate_shares.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/tenant_security.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/base/java_integer.h"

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
  auto superseded = supersede_other_credential(entry.access.scram, as_bytes(id));
  if (value && is_superseded_credential(as_bytes(*value))) superseded.reset();
  if (!set(entry.access_records, id, value) && !superseded) return false;
  MetadataChanges ignored;
  Result<> applied = ok();
  if (existed) applied = entry.access.apply(as_bytes(id), ignored);
  if (value) applied = entry.access.apply(as_bytes(*value), ignored);
  if (applied && superseded) applied = entry.access.apply(*superseded, ignored);
  if (!applied) log_warn("Ignored a record about a tenant's users", field("error", applied.error().message()));
  return true;
}

bool is_storage_full(const TenantSettings& settings, const Entry& entry) {
  const auto remote_bytes_max = settings.limits.remote_bytes_max();
  if (!remote_bytes_max) return false;
  const UsageFigures total = entry.total_usage();
  return total.remote_bytes >= *remote_bytes_max ||
         (settings.limits.stored_bytes && total.stored_bytes >= *settings.limits.stored_bytes);
}

// A key of a file or command is reported as "line N (KEY_ID)".
bool has_different_keys(const Entry& entry) {
  std::set<std::string_view> ids;
  for (const auto& [node_id, report] : entry.usage) {
    const std::string_view key = report.key_rotation;
    if (const std::size_t id = key.find('('); id != std::string_view::npos && entry.brokers->trusts_report_of(node_id))
      ids.insert(key.substr(id));
  }
  return ids.size() > 1;
}

// Returns whether the share has changed by more than a per cent.  Smaller changes are not worth a new Tenant.
bool update_share(ClusterRate& rate, std::int64_t UsageFigures::* demand, const RateDebt& debt, const Entry& entry) {
  constexpr double kTolerance = 0.01;
  if (!rate.limit) return false;
  std::vector<std::int64_t> others;
  for (const std::int32_t node_id : entry.brokers->running)
    if (node_id != entry.brokers->self) others.push_back(entry.usage_of(node_id).*demand);
  const double share =
      debt.usable_share(share_of_rate(*rate.limit, entry.usage_of(entry.brokers->self).*demand, std::move(others)));
  return std::abs(std::exchange(rate.own_share, share) - share) > kTolerance * share;
}

bool update_shares(TenantLimits& limits, const Entry& entry) {
  const bool has_new_produce_share =
      update_share(limits.cluster_produce, &UsageFigures::produce_demand, entry.produce_debt, entry);
  return update_share(limits.cluster_fetch, &UsageFigures::fetch_demand, entry.fetch_debt, entry) ||
         has_new_produce_share;
}

std::int64_t sum_of_running(const Entry& entry, std::int64_t UsageFigures::* figure) {
  std::int64_t sum = 0;
  for (const auto& [node_id, report] : entry.usage)
    if (entry.brokers->trusts_report_of(node_id) && !entry.outdated.contains(node_id)) sum += report.*figure;
  return sum;
}

// Returns whether there is a debt, or will be.
bool add_debt(RateDebt& debt, const ClusterRate& rate, std::int64_t UsageFigures::* used, const Entry& entry,
              double intervals) {
  if (!rate.limit) debt = {};
  const double load =
      rate.limit ? static_cast<double>(sum_of_running(entry, used)) / static_cast<double>(*rate.limit) : 0;
  debt.add(load, intervals, entry.brokers->running.size());
  return load > 1 || !debt.is_zero();
}

std::int64_t stored_on_others(const Entry& entry) {
  return entry.total_usage().stored_bytes - entry.usage_of(entry.brokers->self).stored_bytes;
}

// Returns whether the reports need a new Tenant: it has reached or left its limit, or has another share of a rate.
bool follow_reports(const Entry& entry) {
  if (!entry.tenant) return false;
  entry.tenant->usage()->stored_on_others = stored_on_others(entry);
  entry.tenant->usage()->has_different_keys = has_different_keys(entry);
  entry.tenant->usage()->are_uploads_held = sum_of_running(entry, &UsageFigures::uploads_held) > 0;
  TenantLimits limits = entry.tenant->settings().limits;
  return update_shares(limits, entry) || limits.stands_in != entry.brokers->stands_in ||
         entry.tenant->is_storage_full() != is_storage_full(entry.tenant->settings(), entry);
}

bool apply_setting(Entry& entry, std::string_view key, Value value) {
  if (!set(entry.settings, key, value)) return false;
  entry.has_new_settings = true;
  entry.has_new_security |= key == "secret" || TenantSecurity::has_key(key);
  return true;
}

// Keeps the parts that have not changed, and so the TLS contexts and the keys of an issuer.
ConfigResult<TenantSettings> settings_of_entry(const std::string& name, Entry& entry) {
  if (!std::exchange(entry.has_new_settings, false) && entry.tenant) return entry.tenant->settings();
  auto settings = TenantSettings::parse(name, entry.settings);
  if (!std::exchange(entry.has_new_security, false) && settings && entry.tenant)
    settings->security = entry.tenant->settings().security;
  return settings;
}

// A broker that has not learned of a deletion yet can report the former tenant of this name.
void discard_if_foreign(UsageFigures& report, const Entry& entry) {
  if (!report.cluster_id.empty() && !entry.cluster_id.empty() && report.cluster_id != entry.cluster_id) report = {};
}

void apply_secret(Entry& entry, std::string_view name, Value secret) {
  entry.cluster_id = secret ? tenant_cluster_id(name, *secret) : "";
  for (auto& [node_id, report] : entry.usage) discard_if_foreign(report, entry);
}

bool apply_usage(Entry& entry, std::string_view id, Value value) {
  const auto node_id = parse_java_integer<std::int32_t>(id);
  if (!node_id) return false;
  entry.outdated.erase(*node_id);
  if (value) {
    UsageFigures& report = entry.usage[*node_id] = UsageFigures::parse(*value);
    if (report.cluster_id.empty()) report.read_bytes = report.fetched_bytes;  // Earlier releases count only these.
    discard_if_foreign(report, entry);
  } else {
    entry.usage.erase(*node_id);
  }
  return follow_reports(entry);
}

}  // namespace

bool Entry::is_deleted() const {
  const auto state = settings.find("state");
  return state != settings.end() && state->second == "deleted";
}

std::size_t Entry::access_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [id, value] : access_records) bytes += value.size();
  return bytes;
}

UsageFigures Entry::usage_of(std::int32_t node_id) const {
  const auto found = usage.find(node_id);
  return found == usage.end() ? UsageFigures() : found->second;
}

UsageFigures Entry::total_usage() const {
  UsageFigures total;
  for (auto [node_id, figures] : usage) {
    if (!brokers->trusts_report_of(node_id) || outdated.contains(node_id))
      figures.stored_bytes = figures.remote_bytes = figures.state_bytes = figures.connections = 0;
    if (node_id != UsageFigures::kUnbilledNode) total += figures;
  }
  return total;
}

UsageFigures Entry::usage_on_all_clusters() const { return total_usage() += usage_of(UsageFigures::kUnbilledNode); }

void TenantTable::apply(std::string_view key_text, Value value) {
  const auto key = TenantKey::parse(key_text);
  if (!key) return;
  if (key->tenant.empty()) {
    if (key->kind == TenantKey::kNode) apply_node(key->id, value);
    if (key->kind == TenantKey::kNote) set(notes_, key->id, value);
    return;
  }
  const auto at = entries_.try_emplace(std::string(key->tenant)).first;
  Entry& entry = at->second;
  if (!entry.brokers) entry.brokers = brokers_;
  usage_news_.names.insert(at->first);
  if (key->kind == TenantKey::kUsage && !value && entry.tenant && entry.is_deleted())
    usage_news_.removed.try_emplace(at->first + "/" + entry.cluster_id, entry.total_usage());
  if (key->kind == TenantKey::kSetting && key->id == "secret") apply_secret(entry, at->first, value);
  bool has_changed = false;
  if (key->kind == TenantKey::kSetting) has_changed = apply_setting(entry, key->id, value);
  if (key->kind == TenantKey::kAccess) has_changed = apply_access(entry, key->id, value);
  if (key->kind == TenantKey::kUsage) has_changed = apply_usage(entry, key->id, value);
  if (has_changed) changed_.insert(at->first);
  if (key->kind == TenantKey::kUsage) busy_.insert(at->first);
  const bool is_empty = entry.settings.empty() && entry.access_records.empty() && entry.usage.empty();
  if (!is_empty && (!entry.exists() || entry.is_deleted())) {
    leaving_.insert(at->first);
  } else {
    leaving_.erase(at->first);
  }
  if (is_empty) entries_.erase(at);
}

void TenantTable::set_brokers(ServingBrokers brokers) {
  if (brokers == *brokers_) return;
  const ServingBrokers before = std::exchange(*brokers_, std::move(brokers));
  for (auto& [name, entry] : entries_) {
    usage_news_.names.insert(name);
    for (const std::int32_t id : brokers_->stopped)
      if (!before.stopped.contains(id) && entry.usage.contains(id)) entry.outdated.insert(id);
    std::erase_if(entry.outdated, [this](std::int32_t id) {
      return !brokers_->stopped.contains(id) && !brokers_->returned.contains(id);
    });
    if (follow_reports(entry)) changed_.insert(name);
  }
}

void TenantTable::follow_rates(Instant now, std::chrono::milliseconds usage_interval) {
  constexpr std::chrono::milliseconds kIntervalMin{1000};  // A report needs a part of this to arrive.
  constexpr double kStepMin = 0.1;
  const std::chrono::duration<double> passed = now - rates_followed_at_;
  // After a pause in reading the reports, it is not known for how long their rates were true.
  const double intervals = std::min(1.0, passed / std::max(usage_interval, kIntervalMin));
  if (intervals < kStepMin) return;
  rates_followed_at_ = now;
  std::erase_if(busy_, [&](const std::string& name) {
    const auto at = entries_.find(name);
    if (at == entries_.end() || !at->second.tenant) return true;
    Entry& entry = at->second;
    TenantLimits limits = entry.tenant->settings().limits;
    const bool produces =
        add_debt(entry.produce_debt, limits.cluster_produce, &UsageFigures::produce_rate, entry, intervals);
    const bool fetches = add_debt(entry.fetch_debt, limits.cluster_fetch, &UsageFigures::fetch_rate, entry, intervals);
    if (update_shares(limits, entry)) changed_.insert(name);
    return !produces && !fetches;
  });
}

void TenantTable::note_all_changed() {
  for (const auto& [name, entry] : entries_) changed_.insert(name);
}

// Two brokers may number a new node at the same time.  Its lowest number counts.
void TenantTable::apply_node(std::string_view number_text, Value node_id_text) {
  const auto number = parse_java_integer<std::int32_t>(number_text);
  const auto node_id = parse_java_integer<std::int32_t>(node_id_text.value_or(""));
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
  note_all_changed();
}

TenantSet::TenantPtr TenantTable::build(const std::string& name, Entry& entry, const TenantSet::TenantPtr& before) {
  if (!entry.exists()) return nullptr;
  auto settings = settings_of_entry(name, entry);
  if (!settings) {
    log_error("Refusing the clients of a tenant: its settings are not valid", field("tenant", name),
              field("why", settings.error().message));
    return nullptr;
  }
  std::shared_ptr<TenantUsage> usage =
      before && before->settings().secret == settings->secret ? before->usage() : nullptr;
  if (!usage) {
    usage = std::make_shared<TenantUsage>();
    usage->on_first_change = [active = active_, name] { active->add(name); };
  }
  usage->stored_on_others = stored_on_others(entry);
  usage->has_different_keys = has_different_keys(entry);
  usage->are_uploads_held = sum_of_running(entry, &UsageFigures::uploads_held) > 0;
  settings->limits.stands_in = brokers_->stands_in;
  update_shares(settings->limits, entry);
  const bool is_full = is_storage_full(*settings, entry);
  return std::make_shared<const Tenant>(Tenant::Parts{
      std::move(*settings), std::make_shared<const MetadataImage>(entry.access), nodes_, std::move(usage), is_full});
}

std::shared_ptr<const TenantSet> TenantTable::take_set() {
  if (changed_.empty() && last_set_) return nullptr;
  TenantSet::Tenants changed;
  for (const std::string& name : std::exchange(changed_, {})) {
    const TenantSet::TenantPtr before = last_set_ ? last_set_->find(name) : nullptr;
    TenantSet::TenantPtr& after = changed[name];
    if (const auto at = entries_.find(name); at != entries_.end())
      after = at->second.tenant = build(name, at->second, before);
    if (before && (find(name) == nullptr || (after && after->usage() != before->usage()))) deleted_.push_back(before);
    if (after && after->settings().state == TenantState::deleting) deleted_.push_back(after);
    active_->add(name);
  }
  last_set_ = std::make_shared<const TenantSet>(last_set_ ? last_set_->with(changed) : TenantSet(changed));
  return last_set_;
}

void TenantTable::ActiveNames::add(const std::string& name) {
  const std::lock_guard lock(mutex);
  names.insert(name);
}

TenantNames TenantTable::take_active() {
  const std::lock_guard lock(active_->mutex);
  return std::exchange(active_->names, {});
}

void TenantTable::clear() {
  note_all_changed();
  usage_news_.names.insert(changed_.begin(), changed_.end());
  entries_.clear();
  notes_.clear();
  leaving_.clear();
  node_ids_.clear();
  nodes_ = std::make_shared<NodeNumbers>();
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
