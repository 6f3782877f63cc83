#include "server/broker/links/mirror/moving_tenant.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/source/source_losses.h"
#include "server/broker/tenants/carried_usage.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/links/state_calls.h"
#include "server/metadata/state/internal_topics.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr const char* kAddressSettings[] = {"advertised.host", "listeners", "server.names"};
constexpr TopicReplay::Settings kMoveReplay{.absence_max = std::chrono::hours{1}, .timeout = std::chrono::seconds{30}};
constexpr std::chrono::milliseconds kMoveFetchWait{200};

CallError invalid_tenant_record(std::string why) { return {wire::ErrorCode::INVALID_RECORD, std::move(why)}; }

LinkError unread_tenants(const CallError& error) {
  if (error.code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED)
    return {"To move a tenant, the link needs ClusterAction on the source cluster.", true};
  if (error.code == wire::ErrorCode::INVALID_RECORD) return {error.message};
  return to_link_error(error, {fmt::format("Failed to read the tenants of the source: {}.", error.message)});
}

// Leaves out the listeners that this cluster lacks.
ConfigMap first_settings_here(ConfigMap settings, const BrokerConfig& broker) {
  std::vector<std::string> listeners = split_list(to_upper(settings["listeners"]));
  const std::vector<std::string> known = tenant_listeners(broker);
  std::erase_if(listeners, [&known](const std::string& one) { return std::ranges::count(known, one) == 0; });
  settings["listeners"] = join(listeners, ",");
  if (listeners.empty()) settings.erase("listeners");
  return settings;
}

ConfigMap later_settings_here(ConfigMap settings, const ConfigMap& existing) {
  for (const char* const key : kAddressSettings) {
    settings.erase(key);
    if (const auto found = existing.find(key); found != existing.end()) settings.insert(*found);
  }
  return settings;
}

LinkResult<TenantRecords> decide_moved_settings(LinkContext& context, const std::string& name,
                                                const MovedTenant& moved) {
  const TenantTable& table = context.tenants()->table();
  const TenantTable::Entry* const entry = table.find(name);
  const std::string& secret = moved.settings.at("secret");
  if (entry != nullptr && entry->settings.at("secret") != secret)
    return LinkError{fmt::format("This cluster has another tenant with the name {}.", name), true};
  const ConfigMap wanted = entry == nullptr ? first_settings_here(moved.settings, context.config())
                                            : later_settings_here(moved.settings, entry->settings);
  if (entry != nullptr && wanted == entry->settings) return TenantRecords();
  TenantChange change{.kind = TenantChange::Kind::configure, .name = name, .is_copied = true};
  change.settings.insert(wanted.begin(), wanted.end());
  if (entry != nullptr)
    for (const auto& [key, value] : entry->settings) change.settings.try_emplace(key, std::nullopt);
  change.settings.erase("secret");
  auto records = decide_tenant_change(change, table, *context.image(), context.config(), secret);
  if (records) return std::move(*records);
  const std::string why = printable_source_text(records.error().message);
  return LinkError{fmt::format("The tenant {} cannot have its settings here: {}", name, why), true};
}

Task<LinkResult<>> write_tenant_records(LinkContext& context, TenantRecords records) {
  if (records.empty()) co_return LinkResult<>();
  const auto written = co_await context.tenants()->write(std::move(records));
  if (!written) co_return LinkError{"Failed to change the tenant: " + written.error().message()};
  co_return LinkResult<>();
}

std::string prefix_of(const std::string& name, const MovedTenant& moved) {
  return tenant_prefix(name, to_lower(ClientKeys{moved.settings}.text("encryption", "")) == "true");
}

// Only settings count, because tenants change their access themselves.  A period of grace is a deletion.
Restrictions restrictions_among(const TenantRecords& records, const std::string& name,
                                const TenantTable::Entry& entry) {
  const auto grace = std::ranges::find(records, setting_record(name, "delete.at.ms", {}).key, &TenantRecord::key);
  Restrictions restrictions;
  if (grace != records.end() && grace->value) return restrictions;
  for (const TenantRecord& record : records) {
    const auto key = TenantKey::parse(record.key);
    const auto before = ClientKeys{entry.settings}.optional(std::string(key->id));
    if (key->kind != TenantKey::kSetting || !restricts_tenant(key->id, before, record.value)) continue;
    const std::string what = key->id == "state" ? "the suspension" : fmt::format("{}={}", key->id, *record.value);
    restrictions.push_back({RestrictionKind::tenant_record,
                            {record.key, entry.cluster_id},
                            before,
                            fmt::format("{} of the tenant {}", what, name)});
  }
  return restrictions;
}

// All records are of one tenant.
Task<LinkResult<>> follow_tenant_records(MirrorPass& pass, TenantRecords records) {
  if (records.empty() || pass.is_dry) co_return LinkResult<>();
  LinkResult<> done;
  const std::string name(TenantKey::parse(records.front().key)->tenant);
  if (const auto* const entry = pass.context.tenants()->table().find(name)) {
    Restrictions restrictions = restrictions_among(records, name, *entry);
    done = co_await pass.prepare_to_replace(std::move(restrictions));
  }
  if (done) done = pass.check_phase();
  if (done) done = co_await write_tenant_records(pass.context, std::move(records));
  co_return done;
}

bool has_no_records(const MovedTenant& moved) {
  return moved.access.empty() && moved.settings.empty() && moved.usage.empty();
}

// Reports of a former tenant of this name do not count.
UsageFigures usage_at_source(const MovedTenant& moved, const std::string& cluster_id) {
  UsageFigures total{.cluster_id = cluster_id};
  for (const auto& [node, figures] : moved.usage)
    if (figures.cluster_id.empty() || figures.cluster_id == cluster_id) total += figures;
  return total;
}

void report_addresses(MirrorPass& pass, const MovedRecords& records) {
  for (const char* const key : kAddressSettings) {
    if (std::ranges::none_of(records.all(), [key](const auto& one) { return one.second.settings.contains(key); }))
      continue;
    pass.report(LinkSeverity::note, "tenant-address", key,
                fmt::format("The tenant's setting {} is copied once, as far as it fits. Check it here.", key));
  }
}

Task<LinkResult<>> write_moved_access(MirrorPass& pass, const MirrorEdits& edits) {
  TenantRecords records;
  for (const auto& [key, value] : edits)
    records.push_back({TenantKey{pass.settings.tenant, TenantKey::kAccess, key.front()}.to_string(), value});
  return follow_tenant_records(pass, std::move(records));
}

}  // namespace

bool MovedTenant::exists() const {
  return settings.contains("secret") && ClientKeys{settings}.text("state", "") != "deleted";
}

const MovedTenant* MovedRecords::find(const std::string& name) const {
  const auto found = all_.find(name);
  return found != all_.end() && found->second.exists() ? &found->second : nullptr;
}

// The source is not trusted, so the sums must not overflow.
CallResult<> MovedRecords::apply_usage(const TenantKey& key, std::optional<ByteView> value) {
  constexpr std::size_t kNodesMax = 1'000, kReportBytes = 400, kIdBytesMax = 30;
  constexpr std::int64_t kMax = INT64_MAX / 4 / kNodesMax;
  const auto moved = all_.try_emplace(std::string(key.tenant)).first;
  auto& usage = moved->second.usage;
  bytes_ -= kReportBytes * usage.erase(std::string(key.id));
  if (value && usage.size() < kNodesMax && key.id.size() < kIdBytesMax && bytes_ < kBytesOfAllMax) {
    const UsageFigures reported = UsageFigures::parse(as_text(*value));
    UsageFigures totals = reported.totals_minus({}, -kMax, kMax);
    totals.cluster_id = reported.cluster_id.substr(0, kIdBytesMax);
    usage.emplace(key.id, std::move(totals));
    bytes_ += kReportBytes;
  }
  if (has_no_records(moved->second)) all_.erase(moved);
  return {};
}

CallResult<> MovedRecords::apply(std::string_view key_text, std::optional<ByteView> value) {
  constexpr std::size_t kEntryBytes = 100;
  const auto key = TenantKey::parse(key_text);
  if (!key || (tenant_.empty() ? !check_tenant_name(key->tenant) : key->tenant != tenant_)) return {};
  const bool is_access = key->kind == TenantKey::kAccess;
  if (key->kind == TenantKey::kUsage) return apply_usage(*key, value);
  if (!is_access && key->kind != TenantKey::kSetting) return {};
  if (is_access && value) {
    const auto record = access_record(key->tenant, *value);
    if (!record || record->key != key_text || !record->value)
      return invalid_tenant_record("The source has a record about tenants that this version cannot read.");
  }
  const auto moved = all_.try_emplace(std::string(key->tenant)).first;
  ConfigMap& map = is_access ? moved->second.access : moved->second.settings;
  if (const auto old = map.find(key->id); old != map.end()) {
    bytes_ -= kEntryBytes + old->first.size() + old->second.size();
    map.erase(old);
  }
  if (!value && has_no_records(moved->second)) all_.erase(moved);
  if (!value) return {};
  const std::size_t more = kEntryBytes + key->id.size() + value->size();
  if (const std::size_t limit = tenant_.empty() ? kBytesOfAllMax : kBytesMax; bytes_ + more > limit)
    return invalid_tenant_record(fmt::format("The records about tenants have more than {} bytes.", limit));
  bytes_ += more;
  map.emplace(key->id, as_text(*value));
  return {};
}

MovingTenant::MovingTenant(std::string name)
    : records_(std::move(name)), replay_(Shard::current()->clock(), records_, {kTenantsTopic.name}, kMoveReplay) {}

Task<LinkResult<>> MovingTenant::read(SourceCluster& source) {
  if (source.layout().topic(kTenantsTopic.name) == nullptr)
    co_return LinkError{"The source shows no tenants. The link must log in to a Muir as its operator.", true};
  const std::vector<std::string> names(1, kTenantsTopic.name);
  const auto ends = co_await source.ends(names);
  if (!ends) co_return ends.error();
  const Offset end{ends->begin()->second.offset};
  if (end < replay_.end()) replay_.restart();
  if (replay_.end() < end || !replay_.has_loaded(source.leader_of(replay_.partition()).topic_id)) {
    const auto caught_up = co_await replay_.catch_up(source, end, kMoveFetchWait);
    if (!caught_up) co_return unread_tenants(caught_up.error());
  }
  if (records_.tenant().empty() || records_.find(records_.tenant()) != nullptr) co_return LinkResult<>();
  co_return LinkError{fmt::format("The source has no tenant {}, or is deleting it.", records_.tenant()), true};
}

Task<LinkResult<std::string>> MovingTenant::create(LinkContext& context, bool is_dry) {
  const MovedTenant& moved = *records_.find(records_.tenant());
  auto records = decide_moved_settings(context, records_.tenant(), moved);
  if (!records) co_return records.error();
  if (!is_dry) {
    const auto written = co_await write_tenant_records(context, std::move(*records));
    if (!written) co_return written.error();
  }
  co_return prefix_of(records_.tenant(), moved);
}

Task<LinkResult<>> MovingTenant::mirror(MirrorPass& pass) {
  report_addresses(pass, records_);
  auto mirroring = records_.tenant().empty() ? mirror_all(pass) : mirror_one(pass);
  auto done = co_await std::move(mirroring);
  if (done && !pass.is_dry && check_links_level(*pass.context.image(), kLinksLevelOfState))
    done = co_await follow_usage(pass);
  co_return done;
}

// A standby bills what its source has counted since the link's first pass, or since the promotion that a reversal
// follows.  After a move each cluster bills its own.
Task<LinkResult<>> MovingTenant::follow_usage(MirrorPass& pass) {
  constexpr std::int64_t kNoteIntervalMs = 60'000, kGapMsMin = 600'000;
  const std::string note = followed_usage_note(pass.link.name, pass.link.generation);
  const std::optional<std::int64_t> followed = noted_time(pass.context.tenants()->table(), note);
  const bool bills = is_standby(pass.link);
  TenantRecords records;
  for (const auto& [name, moved] : records_.all()) {
    if (pass.budget.is_spent(2)) co_await pass.budget.next();
    const TenantTable::Entry* const here = pass.context.tenants()->table().find(name);
    if (here != nullptr && moved.exists() && here->settings.at("secret") == moved.settings.at("secret"))
      carry_usage(name, *here, usage_at_source(moved, here->cluster_id), bills,
                  bills && (followed || pass.link.generation > 0), records);
  }
  const std::int64_t now_ms = pass.context.shard().clock().wall_ms();
  const std::int64_t age_ms = now_ms - followed.value_or(0);
  if (bills && age_ms > kGapMsMin) records.push_back(usage_gap_record(followed.value_or(0), now_ms));
  if (bills && age_ms > kNoteIntervalMs) records.push_back(note_record(note, std::to_string(now_ms)));
  auto done = pass.check_phase();
  if (done) done = co_await write_tenant_records(pass.context, std::move(records));
  co_return done;
}

Task<LinkResult<>> MovingTenant::mirror_one(MirrorPass& pass) {
  const MovedTenant& moved = *records_.find(records_.tenant());
  auto records = decide_moved_settings(pass.context, records_.tenant(), moved);
  if (!records) co_return records.error();
  const auto written = co_await follow_tenant_records(pass, std::move(*records));
  if (!written) co_return written;
  const auto changed = find_link_tenant(pass.context, pass.settings);
  if (!changed) co_return changed.error();
  pass.tenant = *changed;

  ItemMirror items(pass, MirrorKind::tenant_record, "users, ACLs and quotas");
  for (const auto& [id, value] : moved.access)
    if (!items.add_wanted(MirrorKey(1, id), value)) co_return LinkResult<>();
  if (const TenantTable::Entry* const entry = pass.context.tenants()->table().find(records_.tenant()))
    for (const auto& [id, value] : entry->access_records) items.add_existing(MirrorKey(1, id), value);
  co_return co_await items.apply(write_moved_access);
}

// One tenant that cannot be copied does not hold up the others.
Task<LinkResult<>> MovingTenant::mirror_all(MirrorPass& pass) {
  constexpr std::size_t kTenantMicroseconds = 20;
  static const ConfigMap kNoAccess;
  const auto salts = co_await pass.source.producer_id_salts();
  if (!salts) co_return salts.error();
  LinkResult<> done = co_await end_deleted(pass);
  pass.note(done);
  for (const auto& [name, moved] : records_.all()) {
    if (pass.budget.is_spent(kTenantMicroseconds + moved.access.size())) co_await pass.budget.next();
    const std::string prefix = prefix_of(name, moved);
    if (!moved.exists()) pass.names.exclude_tenant(prefix);
    if (!moved.exists()) continue;
    auto records = decide_moved_settings(pass.context, name, moved);
    const TenantTable::Entry* const here = pass.context.tenants()->table().find(name);
    if (!records) {
      pass.report(LinkSeverity::error, "tenant", name, records.error().message);
      records = TenantRecords();
      if (here == nullptr || here->settings.at("secret") != moved.settings.at("secret")) {
        pass.names.exclude_tenant(prefix);
        continue;
      }
    }
    const bool is_new = here == nullptr;
    add_differences(name, TenantKey::kAccess, is_new ? kNoAccess : here->access_records, moved.access, *records);
    done = co_await follow_tenant_records(pass, std::move(*records));
    if (!done && is_new) co_return done;
    pass.note(done);

    LinkChange change;
    const MetadataImagePtr image = pass.context.image();
    if (!mirrored_items(*image, pass.link.name).contains(tenant_item(prefix)))
      change.mirrored[tenant_item(prefix)] = true;
    if (salts->contains(prefix) && producer_id_salt(*image, prefix) == 0) change.salts[prefix] = salts->at(prefix);
    if (pass.is_dry || (change.mirrored.empty() && change.salts.empty())) continue;
    done = co_await pass.commit(std::move(change));
    if (!done) co_return done;
  }
  if (!pass.is_dry) pass.names.exclude_own_tenants(pass.context, pass.link);
  co_return LinkResult<>();
}

// A tenant that the source lacks is suspended, and is no longer the link's.  Only the operator deletes it.  In a
// reversal that holds for each tenant, because the source may have deleted it since its promotion.
Task<LinkResult<>> MovingTenant::end_deleted(MirrorPass& pass) {
  const MetadataImagePtr image = pass.context.image();
  const ConfigMap& copied = mirrored_items(*image, pass.link.name);
  LinkChange change;
  TenantRecords suspensions;
  for (const auto& [name, entry] : pass.context.tenants()->table().entries()) {
    const MovedTenant* const moved = records_.find(name);
    if (!entry.tenant || !entry.exists() || entry.is_deleted()) continue;
    if (moved != nullptr && moved->settings.at("secret") == entry.settings.at("secret")) continue;
    pass.report(LinkSeverity::warning, "own-tenant", name,
                "The source lacks this tenant. If it was deleted there, delete it here too.");
    const bool is_copied = copied.contains(tenant_item(entry.tenant->prefix()));
    if (is_copied) change.mirrored[tenant_item(entry.tenant->prefix())] = false;
    if (is_copied || (pass.is_reversing() && entry.tenant->settings().state == TenantState::active))
      suspensions.push_back(setting_record(name, "state", "suspended"));
  }
  if (pass.is_dry || suspensions.empty()) co_return LinkResult<>();
  auto done = co_await check_source_is_whole(pass.context, pass.source, pass.link);
  if (done)
    log_warn("Suspending tenants that the source of a link lacks", field("link", pass.link.name),
             field("count", suspensions.size()), field("first", TenantKey::parse(suspensions.front().key)->tenant));
  if (done) done = co_await write_tenant_records(pass.context, std::move(suspensions));
  if (done && !change.mirrored.empty()) done = co_await pass.commit(std::move(change));
  co_return done;
}

// A tenant that the source has deleted, also with a period of grace, stays suspended, and a later one of its name gets
// nothing.
}  // namespace muir::server
