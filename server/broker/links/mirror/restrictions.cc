#include "server/broker/links/mirror/restrictions.h"

#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/config/keys/key_table.h"
#include "server/config/name_flaws.h"
#include "wire/base/java_integer.h"
#include "wire/base/shell_quoted.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

using Words = std::vector<std::string>;

std::int64_t number_of(std::string_view text) { return parse_java_integer<std::int64_t>(trim(text)).value_or(0); }

std::string command_of(const Words& words) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:=/@+";
  std::string command = "muir";
  for (const std::string& word : words)
    command += " " + (word.find_first_not_of(kPlain) == std::string::npos ? word : shell_quoted(word));
  return command;
}

// Each option and its value are one word, because a name can begin with a dash.
Words words_for_acl(const Restriction& one) {
  const auth::Acl acl = acl_of_key(one.key);
  const auto lower = [](auto value) { return to_lower(name(value)); };
  Words words{"acl",
              one.before ? "add" : "remove",
              "--permission=" + lower(acl.permission),
              "--principal=" + acl.principal,
              "--host=" + acl.host,
              "--operation=" + lower(acl.operation),
              fmt::format("--resource={}:{}", lower(acl.resource_type), acl.resource_name),
              "--pattern-type=" + lower(acl.pattern_type)};
  if (!one.before) words.emplace_back("--yes");
  if (one.before && !flaw_of_acl(acl).empty()) words.push_back(fmt::format("--accept={}", kNeverMatchesFinding));
  return words;
}

// Completes `muir quota` or `muir config`, for which the name of the setting is the last part of the key.
Words words_for_setting(const char* noun, const Words& options, const Restriction& one) {
  Words words{noun, one.before ? "set" : "delete"};
  words.insert(words.end(), options.begin(), options.end());
  words.push_back(one.before ? one.key.back() + "=" + *one.before : one.key.back());
  return words;
}

Words options_of_quota(const ClientQuotaEntity& entity) {
  Words options;
  for (const auto& [type, name] : entity)
    options.push_back(name ? fmt::format("--{}={}", type, *name) : "--default-" + type);
  return options;
}

bool is_quota_lower(const MetadataImage& access, const ClientQuotaEntity& entity, const Restriction& one) {
  const auto* const quotas = access.client_quotas.all().find(entity);
  if (quotas == nullptr || !(*quotas)->contains(one.key.back())) return false;
  return !one.before || (*quotas)->at(one.key.back()) < std::strtod(one.before->c_str(), nullptr);
}

// The key has that of a record, and the tenant's cluster id.  Resuming would also cancel a deletion.
Words words_for_tenant(LinkContext& context, const Restriction& one) {
  const auto record = TenantKey::parse(one.key[0]);
  const std::string name(record->tenant), key(record->id);
  if (context.tenants() != nullptr && context.tenants()->is_loaded()) {
    const TenantTable::Entry* const entry = context.tenants()->table().find(name);
    if (entry == nullptr || entry->cluster_id != one.key[1] || entry->settings.contains("delete.at.ms") ||
        !restricts_tenant(key, one.before, ClientKeys{entry->settings}.optional(key)))
      return {};
  }
  if (key == "state") return {"tenant", "resume", name};
  return {"tenant", "alter", name, one.before ? fmt::format("--set={}={}", key, *one.before) : "--unset=" + key};
}

// Returns nothing if the item has its former value.  `access` is null if that is not known of ACLs and quotas.
Words words_that_lift(LinkContext& context, const MetadataImage* access, const std::set<MirrorKey>& acls,
                      const Restriction& one) {
  switch (one.kind) {
    case RestrictionKind::acl:
      return access != nullptr && acls.contains(one.key) == one.before.has_value() ? Words() : words_for_acl(one);
    case RestrictionKind::quota: {
      const ClientQuotaEntity entity = entity_of_key(one.key);
      if (access != nullptr && !is_quota_lower(*access, entity, one)) return {};
      return words_for_setting("quota", options_of_quota(entity), one);
    }
    case RestrictionKind::topic_setting: {
      const ConfigMap& settings = context.image()->configs.of({ConfigResourceType::TOPIC, one.key[0]});
      if (!restricts_writes(one.key[1], one.before, ClientKeys{settings}.optional(one.key[1]))) return {};
      return words_for_setting("config", {"--topic=" + one.key[0]}, one);
    }
    case RestrictionKind::tenant_record:
      break;
  }
  return words_for_tenant(context, one);
}

}  // namespace

bool restricts_writes(const std::string& key, const std::optional<std::string>& before,
                      const std::optional<std::string>& now) {
  if (!now) return false;
  const std::int64_t former = number_of(before.value_or(std::string(find_topic_key(key)->default_text)));
  return key.starts_with("max") ? number_of(*now) < former : number_of(*now) > former;
}

bool restricts_tenant(std::string_view key, const std::optional<std::string>& before,
                      const std::optional<std::string>& now) {
  if (!now || now == before) return false;
  if (key.starts_with("max.")) return !before || number_of(*now) < number_of(*before);
  return key == "networks" || (key == "state" && *now == "suspended");
}

std::vector<KeptRestriction> restrictions_in_force(LinkContext& context, const LinkRecord& link,
                                                   const Restrictions& restrictions) {
  std::map<std::pair<RestrictionKind, MirrorKey>, const Restriction*> first;
  for (const Restriction& one : restrictions) first.emplace(std::pair(one.kind, one.key), &one);
  const auto settings = LinkSettings::read(link.settings);
  if (first.empty() || !settings) return {};
  MetadataImagePtr access;
  if (const auto tenant = find_link_tenant(context, *settings))
    access = *tenant ? (*tenant)->access() : context.image();
  std::set<MirrorKey> acls;
  if (access && first.begin()->first.first == RestrictionKind::acl)
    for (const auto& [id, acl] : access->acls.all()) acls.insert(key_of_acl(*acl));

  std::vector<KeptRestriction> kept;
  for (auto last = restrictions.rbegin(); last != restrictions.rend(); ++last) {
    const auto item = first.extract({last->kind, last->key});
    const Words words = item ? words_that_lift(context, access.get(), acls, *item.mapped()) : Words();
    const bool is_access = last->kind == RestrictionKind::acl || last->kind == RestrictionKind::quota;
    if (!words.empty()) kept.push_back({last->text, command_of(words), is_access ? settings->tenant : ""});
  }
  return kept;
}

}  // namespace muir::server
