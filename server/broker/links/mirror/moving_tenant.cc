#include "server/broker/links/mirror/moving_tenant.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/client_keys.h"
#include "server/config/config_text.h"
#include "server/metadata/internal_topics.h"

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

LinkResult<TenantRecords> decide_moved_settings(LinkContext& context, const MovedRecords& moved) {
  const TenantTable& table = context.tenants()->table();
  const TenantTable::Entry* const entry = table.find(moved.tenant());
  const std::string& secret = moved.settings().at("secret");
  if (entry != nullptr && entry->settings.at("secret") != secret)
    return LinkError{fmt::format("This cluster has another tenant with the name {}.", moved.tenant()), true};
  const ConfigMap wanted = entry == nullptr ? first_settings_here(moved.settings(), context.config())
                                            : later_settings_here(moved.settings(), entry->settings);
  if (entry != nullptr && wanted == entry->settings) return TenantRecords();
  TenantChange change{.kind = TenantChange::Kind::configure, .name = moved.tenant()};
  change.settings.insert(wanted.begin(), wanted.end());
  if (entry != nullptr)
    for (const auto& [key, value] : entry->settings) change.settings.try_emplace(key, std::nullopt);
  change.settings.erase("secret");
  auto records = decide_tenant_change(change, table, *context.image(), context.config(), secret);
  if (records) return std::move(*records);
  const std::string why = printable_source_text(records.error().message);
  return LinkError{fmt::format("The tenant {} cannot have its settings here: {}", moved.tenant(), why), true};
}

Task<LinkResult<>> write_tenant_records(LinkContext& context, TenantRecords records) {
  const auto written = co_await context.tenants()->write(std::move(records));
  if (!written) co_return LinkError{"Failed to change the tenant: " + written.error().message()};
  co_return LinkResult<>();
}

Task<LinkResult<>> write_moved_access(MirrorPass& pass, const MirrorEdits& edits) {
  TenantRecords records;
  for (const auto& [key, value] : edits)
    records.push_back({TenantKey{pass.settings.tenant, TenantKey::kAccess, key.front()}.to_string(), value});
  return write_tenant_records(pass.context, std::move(records));
}

}  // namespace

CallResult<> MovedRecords::apply(std::string_view key_text, std::optional<ByteView> value) {
  constexpr std::size_t kEntryBytes = 100;
  const auto key = TenantKey::parse(key_text);
  if (!key || key->tenant != tenant_) return {};
  const bool is_access = key->kind == TenantKey::kAccess;
  if (!is_access && key->kind != TenantKey::kSetting) return {};
  if (is_access && value) {
    const auto record = access_record(tenant_, *value);
    if (!record || record->key != key_text || !record->value)
      return invalid_tenant_record("The source has a record about tenants that this version cannot read.");
  }
  ConfigMap& map = is_access ? access_ : settings_;
  if (const auto old = map.find(key->id); old != map.end()) {
    bytes_ -= kEntryBytes + old->first.size() + old->second.size();
    map.erase(old);
  }
  if (!value) return {};
  const std::size_t more = kEntryBytes + key->id.size() + value->size();
  if (bytes_ + more > kBytesMax)
    return invalid_tenant_record(fmt::format("The tenant has more than {} bytes.", kBytesMax));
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
  const ClientKeys settings{records_.settings()};
  if (settings.optional("secret") && settings.text("state", "") != "deleted") co_return LinkResult<>();
  co_return LinkError{fmt::format("The source has no tenant {}, or is deleting it.", records_.tenant()), true};
}

Task<LinkResult<std::string>> MovingTenant::store_settings(LinkContext& context, bool is_dry) {
  auto records = decide_moved_settings(context, records_);
  if (!records) co_return records.error();
  if (!is_dry && !records->empty()) {
    const auto written = co_await write_tenant_records(context, std::move(*records));
    if (!written) co_return written.error();
  }
  co_return tenant_prefix(records_.tenant(),
                          to_lower(ClientKeys{records_.settings()}.text("encryption", "")) == "true");
}

Task<LinkResult<>> MovingTenant::store_access(MirrorPass& pass) {
  ItemMirror items(pass, MirrorKind::tenant_record, "users, ACLs and quotas");
  for (const auto& [id, value] : records_.access())
    if (!items.add_wanted(MirrorKey(1, id), value)) co_return LinkResult<>();
  if (const TenantTable::Entry* const entry = pass.context.tenants()->table().find(records_.tenant()))
    for (const auto& [id, value] : entry->access_records) items.add_existing(MirrorKey(1, id), value);
  co_return co_await items.apply(write_moved_access);
}

void MovingTenant::report_addresses(MirrorPass& pass) const {
  for (const char* const key : kAddressSettings) {
    if (!records_.settings().contains(key)) continue;
    pass.report(LinkSeverity::note, "tenant-address", key,
                fmt::format("The tenant's setting {} is copied once, as far as it fits. Check it here.", key));
  }
}

}  // namespace muir::server
