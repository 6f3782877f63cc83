#include "server/proxy/rule_review.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/tenant_trust.h"
#include "server/proxy/access/acl_rule.h"
#include "server/proxy/access/rule_flaws.h"

namespace muir::server {
namespace {

constexpr std::string_view kProxyRules = "muir.proxy.";
constexpr std::string_view kTenantRules = "muir.tenant.";

// Returns the NAME of a key `muir.tenant.NAME.KEY`, or an empty text.
std::string_view tenant_in_key(std::string_view key) {
  if (!key.starts_with(kTenantRules)) return {};
  key.remove_prefix(kTenantRules.size());
  return key.substr(0, key.find('.'));
}

bool is_acl_key(std::string_view key) {
  const std::string_view tenant = tenant_in_key(key);
  if (tenant.empty()) return key.starts_with("muir.proxy.acl.");
  return key.substr(kTenantRules.size() + tenant.size()).starts_with(".acl.");
}

bool has_own_address(const TenantSettings& tenant) { return !tenant.listeners.empty() || !tenant.server_names.empty(); }

class RuleReview {
 public:
  RuleReview(const ProxySettings& settings, const std::vector<PropertyLine>& lines)
      : settings_(settings), lines_(lines) {
    for (const PropertyLine& line : lines) last_lines_[line.key] = &line;
    for (const auto& [name, entry] : settings.tenants)
      for (const auto& principal : entry.tenant->settings().principals)
        tenants_of_[principal.to_string()].push_back(name);
  }

  std::vector<RuleFinding> run() {
    const PropertyLine* previous = nullptr;
    for (const PropertyLine& line : lines_) {
      check_repetition(line);
      if (!is_acl_key(line.key)) check_misplaced_rule(line, previous);
      previous = &line;
    }
    check_rules(std::string(kProxyRules), settings_.rules, "");
    for (const std::string& user : settings_.config->super_users) check_principal("super.users", user);
    for (const auto& [name, entry] : settings_.tenants) {
      const std::string beginning = fmt::format("{}{}.", kTenantRules, name);
      check_tenant(beginning, entry.tenant->settings());
      if (!entry.rules.empty()) check_rules(beginning, entry.rules, name);
    }
    std::ranges::stable_sort(findings_, {}, &RuleFinding::line);
    return std::move(findings_);
  }

 private:
  void add(const PropertyLine& line, std::string_view why, bool loses_denial) {
    findings_.push_back({line.number, fmt::format("{}: {}", line.key, why), loses_denial});
  }

  void add(const std::string& key, std::string_view why, bool loses_denial = false) {
    const auto line = last_lines_.find(key);
    add(PropertyLine{line == last_lines_.end() ? 0 : line->second->number, key, {}}, why, loses_denial);
  }

  bool accepts_certificates(const Endpoint& listener) const {
    if (!speaks_tls(listener.security_protocol)) return false;
    auto key = settings_.file.find(fmt::format("listener.name.{}.ssl.client.auth", to_lower(listener.listener_name)));
    if (key == settings_.file.end()) key = settings_.file.find("ssl.client.auth");
    return key != settings_.file.end() && to_lower(trim(key->second)) != "none";
  }

  // An empty name stands for the clients without a tenant.
  RuleScope scope_of(std::string_view name) const {
    const auto entry = settings_.tenants.find(name);
    const TenantSettings* const tenant = entry == settings_.tenants.end() ? nullptr : &entry->second.tenant->settings();
    RuleScope scope(*settings_.config, tenant, tenant != nullptr ? *entry->second.tenant->access() : *settings_.access);
    const bool has_only_own =
        tenant != nullptr && !tenant->listeners.empty() && tenant->server_names.empty() && tenant->principals.empty();
    for (const RouteSettings& route : settings_.routes) {
      const std::string& listener = route.listener.listener_name;
      if (has_only_own ? std::ranges::count(tenant->listeners, listener) > 0
                       : route.addresses.has_tenants == (tenant != nullptr))
        scope.add_listener(listener, accepts_certificates(route.listener));
    }
    return scope;
  }

  void check_repetition(const PropertyLine& line) {
    const PropertyLine& last = *last_lines_.at(line.key);
    if (&last == &line) return;
    const bool is_lost = is_acl_key(line.key) && line.value != last.value;
    add(line, fmt::format("line {} repeats this key and replaces its value; remove or rename one of them", last.number),
        is_lost && loses_denial(line.value, scope_of(tenant_in_key(line.key))));
  }

  // Finds an ACL, or a part of one, in a line whose key is not that of an ACL.
  void check_misplaced_rule(const PropertyLine& line, const PropertyLine* previous) {
    const std::string& key = line.key;
    const bool is_resource = key == "topic" || key == "group" || key == "transactional-id" || key == "cluster";
    if ((is_resource || key == "from") && previous != nullptr && is_acl_key(previous->key)) {
      return add(line,
                 fmt::format("this line is no part of the rule in line {}, which does not end in a backslash",
                             previous->number),
                 is_resource == is_deny_rule(previous->value));
    }
    // The key is wrong or missing, or a backslash has joined the rule to this line.
    for (const std::string& rule : {line.value, key + " " + line.value, rule_joined_to(line.value)}) {
      if (rule.find(" on ") == std::string::npos || !parse_acl_rule(rule)) continue;
      return add(line, "this line has an ACL, but its key is not muir.proxy.acl.LABEL or muir.tenant.NAME.acl.LABEL",
                 is_deny_rule(rule));
    }
  }

  static std::string rule_joined_to(const std::string& value) {
    const std::size_t equals = value.find('=', value.find(".acl."));
    return equals == std::string::npos ? std::string() : value.substr(equals + 1);
  }

  void check_rules(const std::string& beginning, const ConfigMap& rules, std::string_view tenant) {
    const RuleScope scope = scope_of(tenant);
    for (const auto& [key, value] : rules) {
      for (const auto& [why, is_lost] : flaws_of_rule(key, value, scope)) add(beginning + key, why, is_lost);
      const std::string_view why = key.starts_with("scram.") ? flaw_of_user(key, value, scope) : "";
      if (!why.empty()) add(beginning + key, fmt::format("this user cannot authenticate: {}", why));
    }
  }

  std::string_view flaw_of_user(std::string_view key, std::string_view value, const RuleScope& scope) const {
    if (key == "scram.secret") return value.starts_with("SCRAM-SHA-") ? "the label `secret` is reserved for salts" : "";
    if (value.find("[name=,") != std::string_view::npos || value.ends_with(",name=]")) return "its name is empty";
    const std::string_view mechanism = trim(value.substr(0, value.find('=')));
    if (scope.tenant() != nullptr) {
      if (!has_own_address(*scope.tenant())) return "a tenant with its own users needs listeners or server.names";
      if (scope.has_mechanism(mechanism) || scope.has_mechanism("PLAIN")) return {};
    } else {
      // These users also count on the listeners of tenants, for their `principals`.
      RuleScope everywhere = scope;
      for (const std::string& listener : settings_.tenant_listeners) everywhere.add_listener(listener, false);
      if (everywhere.has_mechanism(mechanism)) return {};
    }
    return "none of its listeners has the mechanism in sasl.enabled.mechanisms";
  }

  void check_principal(const std::string& key, const std::string& principal) {
    const std::string_view why = flaw_of_written_principal(principal, false);
    if (!why.empty()) add(key, fmt::format("`{}` never matches: {}", principal, why));
  }

  void check_tenant(const std::string& beginning, const TenantSettings& tenant) {
    if (!has_own_address(tenant) && tenant.principals.empty())
      add(beginning + "secret", "no client can reach this tenant; set its listeners, server.names or principals");
    for (const auto& user : tenant.super_users) check_principal(beginning + "super.users", user.to_string());
    for (const auto& user : tenant.principals) {
      if (user.type == kTenantPrincipalType) continue;
      check_principal(beginning + "principals", user.to_string());
      const auto& tenants = tenants_of_.at(user.to_string());
      if (has_own_address(tenant) || tenants.front() == tenants.back()) continue;
      add(beginning + "principals", fmt::format("`{}` chooses no tenant: both {} and {} list it", user.to_string(),
                                                tenants.front(), tenants.back()));
    }
  }

  const ProxySettings& settings_;
  const std::vector<PropertyLine>& lines_;
  std::map<std::string_view, const PropertyLine*> last_lines_;       // By key.
  std::map<std::string, std::vector<std::string_view>> tenants_of_;  // By principal.
  std::vector<RuleFinding> findings_;
};

}  // namespace

std::vector<RuleFinding> review_rules(const ProxySettings& settings, const std::vector<PropertyLine>& lines) {
  return RuleReview(settings, lines).run();
}

}  // namespace muir::server
