#include "server/broker/tenants/tenant_change.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/broker/tenants/recommended_settings.h"
#include "server/broker/tenants/tenant_deletion.h"
#include "server/config/files/config_text.h"
#include "server/config/name_flaws.h"
#include "server/config/tenant_resource.h"
#include "server/config/topics/topic_config.h"
#include "server/metadata/image/record_frame.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/protections.h"
#include "server/tenancy/tenant/encryption_check.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/shared_trust.h"
#include "server/tenancy/tenant/tenant_certificates.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

using Kind = TenantChange::Kind;

// All settings of a tenant are written in one batch.
constexpr std::size_t kSettingsBytesMax = 128 << 10;

ConfigResult<> check_against_broker(const TenantSettings& settings, const BrokerConfig& broker) {
  const std::vector<std::string> listeners = tenant_listeners(broker);
  for (const std::string& listener : settings.listeners) {
    if (std::ranges::count(listeners, listener) == 0)
      return invalid_config(fmt::format("The listener {} is not in muir.tenants.listeners", listener));
  }
  return validate_topic_configs({}, settings.topic_defaults, broker);
}

ConfigResult<> check_existence(const TenantChange& change, const TenantTable::Entry* entry) {
  if (entry == nullptr && change.kind == Kind::alter)
    return invalid_request(fmt::format("The tenant {} does not exist", change.name));
  if (entry == nullptr) return {};
  const auto state = change.settings.find("state");
  const bool deletes = state != change.settings.end() && state->second == "deleted";
  if (entry->is_deleted() && (!deletes || change.kind == Kind::create))
    return invalid_request(fmt::format("The tenant {} is being deleted", change.name));
  if (change.kind == Kind::create) return invalid_request(fmt::format("The tenant {} exists already", change.name));
  return {};
}

// A new tenant must not get topics of the operator, which would also be deleted with it.
ConfigResult<> check_new(const TenantSettings& settings, const MetadataImage& cluster, const BrokerConfig& broker) {
  const std::string prefix = tenant_prefix(settings.name, settings.is_encrypted);
  const auto adopting = split_list(broker.value("muir.tenants.adopting").value_or(""));
  const bool adopts = std::ranges::count(adopting, settings.name) > 0;
  if (const auto topics = topics_with_prefix(cluster, prefix); !topics.empty() && !adopts) {
    return invalid_request(fmt::format("The topic {} exists already, and would belong to the tenant {}",
                                       topics.front()->name.name, settings.name));
  }
  if (const auto kept = deletions_with_prefix(cluster, prefix); !kept.empty() && !adopts)
    return invalid_request(
        fmt::format("The deleted topic {} would belong to the tenant {}. Run `muir topic purge` for it",
                    kept.front().topic, settings.name));
  if (!settings.is_encrypted) return {};
  return check_can_encrypt(cluster, broker, settings.name);
}

ConfigResult<> check_deletion(const TenantSettings& wanted, const std::string& prefix, const MetadataImage& cluster) {
  if (wanted.state == TenantState::active) return invalid_config("Only a suspended tenant can have delete.at.ms");
  if (wanted.delete_at_ms && !check_links_level(cluster, kLinksLevelOfUndo))
    return invalid_request("A period of grace needs this release of Muir on all brokers");
  if (const auto link = unfinished_link_into(cluster, prefix))
    return invalid_request(fmt::format("The link {} copies into this tenant. Delete the link first", *link));
  if (!has_protections_of_users(cluster, prefix)) return {};
  return ConfigError{ConfigError::Kind::policy_violation,
                     fmt::format("The tenant {} or one of its topics is protected. `muir topic protected` lists the "
                                 "patterns, and `muir topic unprotect` removes one",
                                 wanted.name)};
}

ConfigResult<> check_among_others(const TenantSettings& settings, const TenantTable& table) {
  return table.last_set() ? table.last_set()->check_addresses(settings) : ConfigResult<>();
}

ConfigResult<> check_changed_principals(const ConfigMap& before, const ConfigMap& after) {
  for (const std::string_view key : {"super.users", "principals"}) {
    const auto old = before.find(key), wanted = after.find(key);
    if (wanted == after.end() || (old != before.end() && old->second == wanted->second)) continue;
    if (const auto why = flaw_of_principals(wanted->second); !why.empty())
      return invalid_value(key, wanted->second, fmt::format("It would never match: {}", why));
  }
  return {};
}

ConfigResult<> check_changed_security(const TenantChange& change, const TenantSettings& settings) {
  const auto is_of_security = [](const auto& setting) { return TenantSecurity::has_key(setting.first); };
  if (!settings.security || std::ranges::none_of(change.settings, is_of_security)) return {};
  return settings.security->check();
}

ConfigResult<> check_revocations_stay(const ConfigMap& before, const ConfigMap& after) {
  const auto old = before.find("ssl.crl"), wanted = after.find("ssl.crl");
  if (old == before.end() || wanted == after.end() || old->second == wanted->second) return {};
  const std::string issuer = issuer_of_older_list(old->second, wanted->second);
  if (issuer.empty()) return {};
  return invalid_config(
      fmt::format("Invalid value for ssl.crl: the revocation list of {} is older than the current one, so revoked "
                  "certificates could become valid again. Use a newer list, or unset the key first",
                  issuer));
}

ConfigResult<ConfigMap> changed_settings(const TenantChange& change, ConfigMap settings) {
  const auto is_left_out = [&change](const auto& setting) {
    const std::string& key = setting.first;
    return !change.settings.contains(key) && key != "secret" && key != "state" && key != "encryption" &&
           key != "delete.at.ms";
  };
  if (change.replaces_settings) {
    // To keep these could leave access that the operator wants to end, and to remove them could open it.
    std::vector<std::string> protections;
    for (const auto& setting : settings)
      if (is_left_out(setting) && TenantSecurity::has_key(setting.first)) protections.push_back(setting.first);
    if (!protections.empty()) {
      return invalid_config(
          fmt::format("The new settings leave out {}. Repeat a security setting to keep it, or give "
                      "it the value null to remove it",
                      join(protections, ", ")));
    }
    std::erase_if(settings, is_left_out);
  }
  if (const auto state = change.settings.find("state"); state != change.settings.end() && state->second != "suspended")
    settings.erase("delete.at.ms");
  for (const auto& [key, value] : change.settings) {
    if (key == "secret") return invalid_config("The secret of a broker's tenant is generated, and cannot be changed");
    if (value == kHiddenSetting && TenantSecurity::is_secret(key) && settings.contains(key)) continue;
    if (value) {
      settings.insert_or_assign(key, std::string(trim(*value)));
    } else if (settings.erase(key) == 0) {
      if (auto known = check_tenant_key(key); !known) return known.error();
    }
  }
  std::size_t bytes = 0;
  for (const auto& [key, value] : settings) bytes += key.size() + value.size();
  if (bytes <= kSettingsBytesMax) return settings;
  return invalid_config(fmt::format("The settings of a tenant may have {} bytes", kSettingsBytesMax));
}

// A tenant whose stored settings are not valid here, such as those of a later release, is still protected.
ConfigResult<> check_acls_stay(const ConfigMap& before, const TenantSettings& after) {
  ConfigMap keys{{"secret", after.secret}};
  for (const std::string_view key : {"acls.enable", "super.users"})
    if (const auto found = before.find(key); found != before.end()) keys.insert(*found);
  const auto old = TenantSettings::parse(after.name, keys);
  if (!after.is_open_by_default() || (old && !old->enforces_acls())) return {};
  return invalid_config(std::string(kAclsWouldEnd));
}

// The file of a broker can be applied before the other brokers have joined.
ConfigResult<> check_default_replicas(const TenantChange& change, const TenantTable::Entry* entry,
                                      const TenantSettings& after, const MetadataImage& cluster) {
  const std::optional<std::int64_t>& wanted = after.default_replication_factor;
  const bool is_of_request = change.kind != Kind::configure || change.replaces_settings;
  const bool is_same =
      entry != nullptr && entry->tenant && entry->tenant->settings().default_replication_factor == wanted;
  const std::size_t brokers = cluster.cluster.brokers().size();
  if (!is_of_request || is_same || std::cmp_less_equal(wanted.value_or(0), brokers)) return {};
  return invalid_value("default.replication.factor", std::to_string(*wanted),
                       fmt::format("The cluster has {} brokers, so no topic could be created with it", brokers));
}

ConfigResult<> add_credentials(const TenantChange& change, TenantRecords& records) {
  for (const OwnedBytes& frame : change.credentials) {
    const auto head = read_record_head(frame);
    auto record = access_record(change.name, frame);
    if (!record || head->type != MetadataRecordType::USER_SCRAM_CREDENTIAL_RECORD)
      return invalid_request("A credential is not a UserScramCredentialRecord");
    records.push_back(std::move(*record));
  }
  return {};
}

bool has_tiered_topic(const MetadataImage& cluster, const std::string& prefix) {
  return std::ranges::any_of(topics_with_prefix(cluster, prefix), [&](const TopicImage* topic) {
    return has_topic_setting(cluster, topic->name.name, "remote.storage.enable");
  });
}

bool is_full(const TenantTable::Entry& entry) {
  return entry.tenant && entry.tenant->is_active() && !entry.tenant->refusal_of_records().empty();
}

}  // namespace

void add_differences(std::string_view tenant, std::string_view kind, const ConfigMap& before, const ConfigMap& after,
                     TenantRecords& records) {
  for (const auto& [id, value] : before)
    if (!after.contains(id)) records.push_back({TenantKey{tenant, kind, id}.to_string(), std::nullopt});
  for (const auto& [id, value] : after)
    if (!before.contains(id) || before.at(id) != value)
      records.push_back({TenantKey{tenant, kind, id}.to_string(), value});
}

ConfigResult<TenantRecords> decide_tenant_change(const TenantChange& change, const TenantTable& table,
                                                 const MetadataImage& cluster, const BrokerConfig& broker,
                                                 const std::string& new_secret) {
  const TenantTable::Entry* const entry = table.find(change.name);
  if (auto checked = check_existence(change, entry); !checked) return checked.error();
  const ConfigMap before = entry == nullptr ? ConfigMap() : entry->settings;
  auto after = changed_settings(change, before);
  if (!after) return after.error();
  after->try_emplace("secret", new_secret);
  if (change.adds_recommended) add_recommended_settings(change.name, *after);
  const auto settings = TenantSettings::parse(change.name, *after);
  if (!settings) return settings.error();
  const bool is_deleted = settings->state == TenantState::deleting;
  if (entry == nullptr && is_deleted) return TenantRecords();
  if (change.if_delete_at_ms &&
      (entry == nullptr || !entry->tenant || entry->tenant->settings().delete_at_ms != change.if_delete_at_ms))
    return TenantRecords();
  if (entry != nullptr && entry->tenant && !change.is_copied && (is_deleted || settings->delete_at_ms)) {
    if (!is_deleted && !change.settings.contains("state") &&
        settings->delete_at_ms < entry->tenant->settings().delete_at_ms.value_or(INT64_MAX))
      return invalid_config("delete.at.ms can only be raised. It has milliseconds. See `muir tenant delete --grace`");
    if (auto allowed = check_deletion(*settings, entry->tenant->prefix(), cluster); !allowed) return allowed.error();
  }
  if (entry != nullptr && entry->tenant && entry->tenant->settings().is_encrypted != settings->is_encrypted)
    return invalid_config("The setting encryption cannot change after the tenant is created");

  const bool is_request = !is_deleted && !change.is_copied;
  ConfigResult<> checked;
  if (!is_deleted) checked = check_against_broker(*settings, broker);
  if (checked && is_request) checked = check_acls_stay(before, *settings);
  if (checked && !is_deleted) checked = check_default_replicas(change, entry, *settings, cluster);
  if (checked && !is_deleted) checked = check_among_others(*settings, table);
  if (checked && is_request) checked = check_changed_security(change, *settings);
  if (checked && is_request) checked = check_changed_principals(before, *after);
  const TenantSettings* const former = entry != nullptr && entry->tenant ? &entry->tenant->settings() : nullptr;
  if (checked && is_request && table.last_set())
    checked = check_trust_is_own(*table.last_set(), former, *settings, broker);
  if (checked && is_request) checked = check_revocations_stay(before, *after);
  if (checked && entry == nullptr) checked = check_new(*settings, cluster, broker);
  // Users of a former tenant of this name must not get into the new one.
  TenantRecords records = entry == nullptr ? table.removal_of(change.name) : TenantRecords();
  if (checked) checked = add_credentials(change, records);
  if (!checked) return checked.error();
  // The rest of a deletion can wait for days for a stopped broker.
  if (is_deleted) std::erase_if(*after, [](const auto& setting) { return setting.first.starts_with("ssl.keystore."); });
  add_differences(change.name, TenantKey::kSetting, before, *after, records);
  return records;
}

ConfigResult<std::vector<TenantChange>> configured_tenants(const BrokerConfig& broker) {
  const std::vector<std::string> listeners = tenant_listeners(broker);
  for (const std::string& listener : listeners) {
    const bool is_known = std::ranges::count(broker.broker_listeners, listener, &Endpoint::listener_name) > 0;
    if (is_known && listener != broker.inter_broker_listener_name) continue;
    return invalid_value("muir.tenants.listeners", listener,
                         is_known ? "The inter-broker listener cannot have tenants; add a listener for them"
                                  : "This broker has no such listener for clients");
  }
  std::vector<TenantChange> changes;
  for (auto& [name, keys] : tenant_keys_in(broker.given())) {
    if (listeners.empty()) return invalid_config(fmt::format("muir.tenant.{}.* needs muir.tenants.listeners", name));
    TenantChange& change = changes.emplace_back(TenantChange{.kind = Kind::configure, .name = name});
    change.settings.insert(keys.begin(), keys.end());
    auto all = changed_settings(change, {{"secret", "only for this check"}});
    const auto settings = all ? TenantSettings::parse(name, *all) : all.error();
    auto checked = settings ? check_against_broker(*settings, broker) : settings.error();
    if (checked) checked = check_changed_principals({}, *all);
    if (!checked) return invalid_config(fmt::format("muir.tenant.{}.*: {}", name, checked.error().message));
  }
  return changes;
}

std::string problem_of(const std::string& name, const TenantTable::Entry& entry, const MetadataImage& cluster) {
  if (!entry.tenant) {
    const auto settings = TenantSettings::parse(name, entry.settings);
    return settings ? "" : settings.error().message;
  }
  std::vector<std::string> problems;
  if (is_full(entry))
    problems.emplace_back("it has reached max.stored.bytes or max.remote.bytes, so its records are rejected");
  for (const auto& [node_id, figures] : entry.usage) {
    if (figures.key_problem == 0 || entry.is_deleted() || !entry.brokers->trusts_report_of(node_id)) continue;
    const KeyStatus status{.problem = static_cast<KeyStatus::Problem>(figures.key_problem)};
    problems.push_back(fmt::format("broker {}: {}", node_id, status.problem_text()));
  }
  if (entry.tenant->usage()->has_different_keys && has_tiered_topic(cluster, entry.tenant->prefix()))
    problems.emplace_back("no segment is uploaded, because the brokers have different encryption keys");
  if (const auto& security = entry.tenant->settings().security; security && !entry.is_deleted())
    if (std::string warning = security->outdated_revocations(); !warning.empty())
      problems.push_back(std::move(warning));
  return join(problems, "; ");
}

ConfigMap describe_tenant(const std::string& name, const TenantTable::Entry& entry, const MetadataImage& cluster) {
  ConfigMap shown = entry.settings;
  shown.erase("secret");
  shown.try_emplace("state", "active");
  for (auto& [key, value] : shown)
    if (TenantSecurity::is_secret(key)) value = kHiddenSetting;
  if (std::string problem = problem_of(name, entry, cluster); !problem.empty()) shown["problem"] = std::move(problem);
  if (!entry.tenant) return shown;
  if (is_full(entry)) shown.emplace(kTenantIsFullKey, "true");
  shown["cluster.id"] = entry.tenant->cluster_id();
  shown["prefix"] = entry.tenant->prefix();
  std::set<std::string> users;
  for (const auto& [key, credential] : entry.access.scram.all()) users.insert(key.user);
  const TopicCounts counts = count_topics(cluster, entry.tenant->prefix());
  const UsageFigures usage = entry.usage_on_all_clusters();
  const std::pair<std::string_view, std::int64_t> figures[] = {
      {"access.bytes", static_cast<std::int64_t>(entry.access_bytes())},
      {"acls", std::ssize(entry.access.acls.all())},
      {"connections", usage.connections},
      {"cpu.microseconds", usage.cpu_microseconds},
      {"fetched.bytes", usage.fetched_bytes},
      {"logins", usage.logins},
      {"metadata.bytes", count_metadata_bytes(cluster, entry.tenant->prefix())},
      {"mutations", usage.mutations},
      {"partitions", counts.partitions},
      {"produced.bytes", usage.produced_bytes},
      {"read.bytes", usage.read_bytes},
      {"remote.bytes", usage.remote_bytes},
      {"requests", usage.requests},
      {"state.bytes", usage.state_bytes},
      {"stored.bytes", usage.stored_bytes},
      {"topics", counts.topics},
      {"users", std::ssize(users)},
      {"written.bytes", usage.written_bytes},
  };
  for (const auto& [key, value] : figures) shown[fmt::format("usage.{}", key)] = std::to_string(value);
  const TenantLimits& limits = entry.tenant->settings().limits;
  for (const auto& [kind, rate] :
       {std::pair("produce", limits.cluster_produce), std::pair("fetch", limits.cluster_fetch)}) {
    if (rate.limit)
      shown[fmt::format("broker.{}.bytes.per.second", kind)] =
          fmt::format("{:.0f}", static_cast<double>(*rate.limit) * rate.own_share);
  }
  for (const auto& [node_id, report] : entry.usage) {
    if (!report.key_rotation.empty() && cluster.cluster.broker(NodeId{node_id}) != nullptr)
      shown[fmt::format("key.rotation.{}", node_id)] = report.key_rotation;
  }
  if (!entry.is_deleted()) return shown;
  const DeletionProgress progress = progress_of_deletion(entry, cluster);
  shown["waiting.for"] = progress.is_complete() ? "its last usage to be stored" : progress.waiting_for;
  if (!progress.stopped_brokers.empty())
    shown["stopped.brokers"] = fmt::format("{}", fmt::join(progress.stopped_brokers, ","));
  return shown;
}

}  // namespace muir::server
