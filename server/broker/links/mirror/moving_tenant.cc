#include "server/broker/links/mirror/moving_tenant.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/client_keys.h"
#include "server/config/config_text.h"
#include "server/metadata/internal_topics.h"
#include "storage/log/state_records.h"
#include "wire/record/batch.h"
#include "wire/record/compression.h"
#include "wire/record/record.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {
namespace {

constexpr const char* kAddressSettings[] = {"advertised.host", "listeners", "server.names"};
constexpr std::chrono::hours kTombstonePatience{1};  // After a longer pause, compaction may have removed some.
constexpr std::chrono::seconds kTenantReadTimeout{30};

LinkError unreadable_tenants() { return {"The source has a record about tenants that this version cannot read."}; }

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

LinkResult<> MovedRecords::apply_record(std::string_view key_text, std::optional<ByteView> value) {
  constexpr std::size_t kEntryBytes = 100;
  const auto key = TenantKey::parse(key_text);
  if (!key || key->tenant != tenant_) return {};
  const bool is_access = key->kind == TenantKey::kAccess;
  if (!is_access && key->kind != TenantKey::kSetting) return {};
  if (is_access && value) {
    const auto record = access_record(tenant_, *value);
    if (!record || record->key != key_text || !record->value) return unreadable_tenants();
  }
  ConfigMap& map = is_access ? access_ : settings_;
  if (const auto old = map.find(key->id); old != map.end()) {
    bytes_ -= kEntryBytes + old->first.size() + old->second.size();
    map.erase(old);
  }
  if (!value) return {};
  const std::size_t more = kEntryBytes + key->id.size() + value->size();
  if (bytes_ + more > kBytesMax) return LinkError{fmt::format("The tenant has more than {} bytes.", kBytesMax)};
  bytes_ += more;
  map.emplace(key->id, as_text(*value));
  return {};
}

LinkResult<> MovedRecords::apply(ByteView batches) {
  storage::StateRecords records(batches, kBytesMax);
  while (const wire::RecordView* const record = records.next())
    if (auto applied = apply_record(as_text(record->key.value_or(ByteView())), record->value); !applied) return applied;
  end_ = std::max(end_, records.end_offset().value);
  if (records.error()) return unreadable_tenants();
  return {};
}

Task<LinkResult<>> MovingTenant::fetch(SourceCluster& source) {
  const SourcePartition* const partition = source.layout().partition(kTenantsTopic.name, 0);
  if (partition == nullptr) co_return LinkError{"The tenants of the source have no leader."};
  wire::FetchRequest request{.max_wait_ms = 200, .min_bytes = 1};
  request.topics.emplace_back().topic_id = topic_id_;
  request.topics.back().partitions.push_back({.fetch_offset = records_.end(), .partition_max_bytes = 256 << 10});
  const auto received = co_await source.call<wire::FetchResponse>(partition->leader, request);
  if (!received) co_return received.error();
  const auto& topics = received->message.responses;
  if (topics.empty() || topics.front().partitions.empty()) co_return unreadable_tenants();
  const auto& data = topics.front().partitions.front();
  if (data.error_code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED)
    co_return LinkError{"To move a tenant, the link needs ClusterAction on the source cluster.", true};
  if (data.error_code != wire::ErrorCode::NONE)
    co_return LinkError{fmt::format("Failed to read the tenants of the source: {}.", wire::name(data.error_code))};
  co_return records_.apply(data.records.bytes);
}

Task<LinkResult<>> MovingTenant::read(SourceCluster& source) {
  const SourceTopic* const topic = source.layout().topic(kTenantsTopic.name);
  if (topic == nullptr)
    co_return LinkError{"The source shows no tenants. The link must log in to a Muir as its operator.", true};
  const Uuid id = topic->id;
  const std::vector<std::string> names(1, kTenantsTopic.name);
  const auto ends = co_await source.ends(names);
  if (!ends) co_return ends.error();
  const std::int64_t end = ends->begin()->second.offset;
  const Clock& clock = source.dialer().shard().clock();
  if (id != topic_id_ || end < records_.end() || clock.now() > last_read_ + kTombstonePatience) {
    records_ = MovedRecords(records_.tenant());
    topic_id_ = id;
    last_read_ = clock.now();
  }
  for (const Instant deadline = clock.now() + kTenantReadTimeout; records_.end() < end;) {
    if (clock.now() > deadline) co_return LinkError{"Timed out while reading the tenants of the source."};
    const auto fetched = co_await fetch(source);
    if (!fetched) co_return fetched;
  }
  last_read_ = clock.now();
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
