#include "server/proxy/access_removals.h"

#include <algorithm>
#include <iterator>

#include <boost/algorithm/string/split.hpp>

#include "server/config/files/config_text.h"
#include "server/proxy/access/acl_rule.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

using TextOfKey = std::optional<std::string>;
using RuleAcls = std::vector<auth::Acl>;

constexpr std::string_view kOpenByDefaultKey = "allow.everyone.if.no.acl.found";

TextOfKey text_in(const ConfigMap& file, const std::string& key) {
  return file.contains(key) ? TextOfKey(file.at(key)) : std::nullopt;
}

// Without an ACL a resource is open to all if `is_open_by_default`, so the removal of an `allow` may grant access.
bool rule_takes_access_away(const TextOfKey& before, const TextOfKey& after, bool is_open_by_default) {
  const auto old_acls = before ? parse_acl_rule(*before) : RuleAcls(),
             acls = after ? parse_acl_rule(*after) : RuleAcls();
  if (!old_acls || !acls) return false;
  const auto denies = [](const RuleAcls& rule) {
    return !rule.empty() && rule[0].permission == auth::Permission::DENY;
  };
  const bool drops =
      std::ranges::any_of(*old_acls, [&](const auto& old) { return std::ranges::count(*acls, old) == 0; });
  if (drops && (denies(*old_acls) || is_open_by_default)) return false;
  // A user may take the place of another one.
  const auto was_granted = [&old_acls](auth::Acl acl) {
    if (acl.principal != "User:*") acl.principal = old_acls->front().principal;
    return std::ranges::count(*old_acls, acl) > 0;
  };
  return denies(*acls) || (drops && std::ranges::all_of(*acls, was_granted));
}

// If nobody would remain, the successors take over.
TextOfKey remaining_super_users(const std::string& before, const TextOfKey& after) {
  std::vector<std::string> users, wanted;
  const auto is_separator = [](char letter) { return letter == ';'; };
  boost::split(users, before, is_separator);
  if (after) boost::split(wanted, *after, is_separator);
  std::erase_if(users, [&wanted](const std::string& user) {
    return std::ranges::none_of(wanted, [&user](const std::string& one) { return trim(one) == trim(user); });
  });
  return users.empty() ? after : join(users, ";");
}

// Returns the value that a key gets.  `name` is its end after `muir.proxy.` or `muir.tenant.NAME.`.
TextOfKey after_removal(std::string_view name, const TextOfKey& before, const TextOfKey& after,
                        bool is_open_by_default) {
  const auto has = [name](std::string_view part) { return name.find(part) != std::string_view::npos; };
  if (name.starts_with("acl.")) return rule_takes_access_away(before, after, is_open_by_default) ? after : before;
  if (name.starts_with("scram.")) return before && name != "scram.secret" ? after : before;
  if (name == "super.users") return before ? remaining_super_users(*before, after) : before;
  if (name == kOpenByDefaultKey) return is_open_by_default ? after : before;
  if (!after || trim(*after).empty() || has("upstream.") || has("destination.")) return before;
  const bool is_active = trim(before.value_or("active")) == "active";
  if (name == "state") return is_active && (*after == "suspended" || *after == "deleted") ? "suspended" : before;
  if (name == "networks" || has("ssl.crl")) return after;
  const bool lists_clients = name == "principals" || name == "server.names" || has("sasl.jaas.config") ||
                             has("sasl.enabled.mechanisms") || has("sasl.oauthbearer.") || has("ssl.truststore.");
  return before && lists_clients ? after : before;
}

// Returns the tenant of a key, or an empty text.
std::string tenant_of_key(const std::string& key) {
  const auto of_tenant = tenant_keys_in({{key, ""}});
  return of_tenant.empty() ? "" : of_tenant.begin()->first;
}

// Returns whether the value of a missing key is still in the file: by a stray backslash in the line before, under a
// misspelled key, or as a rule with another label.  The same value for another tenant does not count.
bool has_moved(const std::string& key, const ConfigMap& in_force, const ConfigMap& rejected, const ConfigMap& added) {
  if (rejected.contains(key)) return false;
  const std::string& value = in_force.at(key);
  const std::string_view wanted = key;
  return std::ranges::any_of(added, [&](const auto& one) {
    if (one.second != value) return one.second.ends_with(value) && one.second.find(key) != std::string::npos;
    const std::string tenant = tenant_of_key(one.first);
    if (tenant != tenant_of_key(key) && rejected.contains("muir.tenant." + tenant + ".secret")) return false;
    return closest_name(one.first, {&wanted, 1}) ||
           (!key.ends_with(kOpenByDefaultKey) && !key.ends_with("super.users"));
  });
}

}  // namespace

std::vector<KeyChanges> access_removals(const ProxySettings& in_force, const ConfigMap& rejected) {
  // An empty or a foreign file does not say that anybody has to leave.
  if (setting_or(rejected, "listeners").empty()) return {};
  ConfigMap added;
  std::vector<std::pair<std::string, std::string>> differing;
  std::ranges::set_difference(rejected, in_force.file, std::inserter(added, added.end()));
  std::ranges::set_symmetric_difference(rejected, in_force.file, std::back_inserter(differing));
  const bool has_other_providers =
      std::ranges::any_of(differing, [](const auto& one) { return one.first.starts_with("config.providers"); });
  const auto tenants = tenant_keys_in(rejected);
  std::map<std::string, KeyChanges> by_subject;
  for (const auto& [key, value] : differing) {
    const auto of_tenant = tenant_keys_in({{key, value}});
    const std::string tenant = tenant_of_key(key);
    const std::string beginning = of_tenant.empty() ? "" : "muir.tenant." + tenant + ".";
    if (!of_tenant.empty() && !in_force.tenants.contains(tenant)) continue;
    if (!of_tenant.empty() && !tenants.contains(tenant)) {
      const std::string& secret = in_force.file.at(beginning + "secret");
      const auto has_secret = [&secret](const auto& one) { return one.second.ends_with(secret); };
      if (std::ranges::none_of(added, has_secret)) by_subject[beginning][key] = std::nullopt;
      continue;
    }
    std::string_view name = of_tenant.empty() ? key : of_tenant.begin()->second.begin()->first;
    if (name.starts_with("muir.proxy.")) name.remove_prefix(std::string_view("muir.proxy.").size());
    const bool is_open = to_lower(setting_or(in_force.file, beginning + std::string(kOpenByDefaultKey))) == "true";
    const TextOfKey before = text_in(in_force.file, key);
    TextOfKey after = text_in(rejected, key);
    // An unresolved variable counts as a removal, unless its provider may be misspelled.
    if (after && after->starts_with("${")) after = has_other_providers ? before : std::nullopt;
    const TextOfKey next = after_removal(name, before, after, is_open);
    if (next == before || has_moved(key, in_force.file, rejected, added)) continue;
    by_subject[key][key] = next;
    // The ACLs of a tenant would end with its last super user.
    const bool enforces_acls = !tenant.empty() && in_force.tenants.at(tenant).tenant->settings().enforces_acls();
    if (name == "super.users" && enforces_acls) by_subject[key][beginning + "acls.enable"] = "true";
  }
  std::vector<KeyChanges> removals;
  removals.reserve(by_subject.size());
  for (auto& [subject, changes] : by_subject) removals.push_back(std::move(changes));
  return removals;
}

}  // namespace muir::server
