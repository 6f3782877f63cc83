#include "server/proxy/access/rule_flaws.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "auth/acl/network.h"
#include "server/config/files/config_text.h"
#include "server/config/name_flaws.h"
#include "server/metadata/image/topic_rules.h"
#include "server/proxy/access/acl_rule.h"
#include "server/proxy/access/rule_words.h"

namespace muir::server {
namespace {

using auth::Acl;
using auth::Operation;
using auth::PatternType;
using auth::ResourceType;

constexpr std::string_view kUserPrefix = "User:";
constexpr std::string_view kEveryUser = "User:*";
constexpr std::string_view kNoSuchUser = "no such user can authenticate";
constexpr std::string_view kOnlyTenants =
    "the rule matches nobody: every listener has tenants, whose rules are under muir.tenant.NAME";
constexpr std::string_view kMisreadLetters =
    "its letters are UTF-8, but were read as ISO 8859-1; set muir.properties.encoding=UTF-8";

// Finds the letters that the first two bytes of a UTF-8 sequence are in ISO 8859-1.
bool has_misread_letters(std::string_view text) {
  for (std::size_t i = 0; i + 2 < text.size(); ++i)
    if (text[i] == '\xc3' && text[i + 2] == '\xc2') return true;
  return false;
}

// A client that may delete on the cluster may delete every topic.
bool is_operation_of_resource(const Acl& acl) {
  if (acl.operation == Operation::DELETE && acl.resource_type == ResourceType::CLUSTER) return true;
  return acl.operation == Operation::ALL ||
         (auth::supported_operations(acl.resource_type) >> static_cast<int>(acl.operation) & 1) != 0;
}

// Returns a name that stands for all resources of `acl`: an ACL that matches it matches each of them.
std::string sample_resource(const Acl& acl) {
  const bool has_many = acl.is_wildcard() || acl.pattern_type == PatternType::PREFIXED;
  return has_many && acl.resource_type != ResourceType::CLUSTER ? acl.resource_name + '\0' : acl.resource_name;
}

// Returns whether the ACLs in force deny a principal all that `acl` is about.
bool is_denied_anyway(const Acl& acl, const std::string& user, const RuleScope& scope) {
  const auth::Principal principal{.name = user};
  const std::string name = sample_resource(acl);
  const auto match = scope.access().acls.index().find({principal, acl.host}, acl.operation, {acl.resource_type, name});
  return match && match.permission() == auth::Permission::DENY;
}

std::string user_of(const Acl& acl) { return acl.principal.substr(acl.principal.find(':') + 1); }

// Finds the flaws of the ACLs that one rule stands for.
class AclReview {
 public:
  AclReview(std::string_view rule, const RuleScope& scope) : scope_(scope), acls_(*parse_acl_rule(rule)) {
    const auto words = split_rule(rule);
    for (const RuleWord& word : *words)
      if (word.ends_in_quotes) quoted_.insert(word.text);
  }

  RuleFlaws run() {
    check_operations();
    for (const Acl& acl : acls_) {
      check_principal(acl);
      check_resource(acl);
      check_host(acl);
    }
    return std::move(flaws_);
  }

 private:
  static bool denies(const Acl& acl) { return acl.permission == auth::Permission::DENY; }
  // With allow.everyone.if.no.acl.found, an ACL that allows also closes its resource to all other clients.
  bool protects_resource(const Acl& acl) const { return denies(acl) || scope_.allows_if_no_acl_found(); }

  void add(std::string_view word, std::string_view why, bool loses_denial) {
    flaws_[fmt::format("`{}` never matches: {}", word, why)] |= loses_denial;
  }

  // A rule may combine operations and resources of which only some belong together.
  void check_operations() {
    std::set<Operation> operations;
    std::set<ResourceType> types;
    for (const Acl& acl : acls_) {
      if (!is_operation_of_resource(acl)) continue;
      operations.insert(acl.operation);
      types.insert(acl.resource_type);
    }
    for (const Acl& acl : acls_) {
      if (operations.contains(acl.operation) && types.contains(acl.resource_type)) continue;
      add(to_lower(fmt::format("{} on {}", name(acl.operation), name(acl.resource_type))),
          "this type of resource has no such operation", denies(acl) && types.empty());
    }
  }

  void check_principal(const Acl& acl) {
    if (acl.principal == kEveryUser) return;
    const std::string user = user_of(acl);
    const bool is_user = acl.principal.starts_with(kUserPrefix);
    if (is_user && denies(acl) && scope_.is_super_user(user))
      return add(acl.principal, "it is in super.users, to which no ACL applies", true);
    if (is_user && scope_.has_user(user)) return;
    const auto add_for = [&](const std::string& meant, std::string_view why) {
      add(acl.principal, why, denies(acl) && !is_denied_anyway(acl, meant, scope_));
    };
    if (const auto why = flaw_of_written_principal(acl.principal, quoted_.contains(acl.principal)); !why.empty())
      return add_for(is_user ? "*" : user, why);
    if (scope_.has_only_anonymous())
      return add_for(auth::Principal().name, "its listeners do not authenticate, so every client is User:ANONYMOUS");
    if (scope_.has_external_users()) return;
    for (const std::string& other : {to_lower(user), to_upper(user)})
      if (scope_.has_user(other)) return add_for(other, "names are case-sensitive; write User:" + other);
    // A user that was removed has no access.  Its rules must not stop the reload that removes it.
    add(acl.principal, kNoSuchUser, false);
  }

  void check_resource(const Acl& acl) {
    const std::string& resource = acl.resource_name;
    const bool is_dots = acl.pattern_type == PatternType::PREFIXED && (resource == "." || resource == "..");
    if (acl.resource_type == ResourceType::TOPIC && !acl.is_wildcard() && !is_dots && topic_name_problem(resource)) {
      add("topic:" + resource, "a topic name has up to 249 ASCII letters, digits, dots, underscores and dashes",
          protects_resource(acl));
    } else if (has_misread_letters(resource)) {
      add(resource, kMisreadLetters, protects_resource(acl));
    }
    if (scope_.tenant() != nullptr && resource.starts_with(tenant_prefix(scope_.tenant()->name, false)))
      flaws_.emplace(
          fmt::format("`{}` looks like a stored name; a tenant's rules have the names that its clients use", resource),
          false);
  }

  void check_host(const Acl& acl) {
    if (acl.host == "0.0.0.0" || acl.host == "0.0.0.0/32" || acl.host == "::/128")
      return add(acl.host, "no client has this address; leave out `from` for every host", denies(acl));
    if (acl.host == auth::kEverything || auth::Network::is_network(acl.host)) return;
    if (!auth::Network::parse(acl.host + "/32")->contains(acl.host))
      add(acl.host, "write the address without leading zeros", denies(acl));
  }

  const RuleScope& scope_;
  const std::vector<Acl> acls_;
  std::set<std::string> quoted_;
  RuleFlaws flaws_;
};

std::string_view flaw_of_quota_entity(const RuleWord& word, const RuleScope& scope) {
  const std::size_t equals = word.text.find('=');
  const std::string key = word.text.substr(0, equals), name = word.text.substr(equals + 1);
  if (key == "ip" && scope.tenant() != nullptr) return "a tenant has no quotas of addresses; use muir.proxy.quota";
  if (key != "user" && key != "client-id") return {};
  if (!scope.has_listeners()) return "every listener has tenants, whose quotas are under muir.tenant.NAME";
  if ((name == "<default>" && !word.ends_in_quotes) || (key == "user" && scope.has_user(name))) return {};
  if (name.ends_with('*') && !word.ends_in_quotes) return "a quota has no wildcards; <default> stands for every name";
  if (key != "user") return {};
  if (name.starts_with(kUserPrefix)) return "write the name without User:";
  return scope.has_external_users() ? flaw_of_written_principal(std::string(kUserPrefix) + name, true) : kNoSuchUser;
}

RuleFlaws flaws_of_quota(std::string_view rule, const RuleScope& scope) {
  RuleFlaws flaws;
  const auto words = split_rule(rule);
  for (const RuleWord& word : *words) {
    const std::string_view why = flaw_of_quota_entity(word, scope);
    if (!why.empty()) flaws.emplace(fmt::format("`{}` never matches: {}", word.text, why), false);
  }
  return flaws;
}

}  // namespace

std::string_view flaw_of_written_principal(std::string_view principal, bool is_literal) {
  const std::string_view why = flaw_of_principal(principal, is_literal);
  return why.empty() && has_misread_letters(principal) ? kMisreadLetters : why;
}

RuleFlaws flaws_of_rule(std::string_view key, std::string_view value, const RuleScope& scope) {
  if (key.starts_with("quota.")) return flaws_of_quota(value, scope);
  if (!key.starts_with("acl.")) return {};
  if (!scope.has_listeners())
    return {{std::string(kOnlyTenants), is_deny_rule(value) || scope.allows_if_no_acl_found()}};
  return AclReview(value, scope).run();
}

bool loses_denial(std::string_view rule, const RuleScope& scope) {
  const auto acls = parse_acl_rule(rule);
  // The variables of such a rule are not resolved, so one at its beginning may stand for a denial.
  if (!acls) return is_deny_rule(rule) || rule.starts_with("${");
  const auth::AclIndex& index = scope.access().acls.index();
  return std::ranges::any_of(*acls, [&](const Acl& acl) {
    if (acl.permission == auth::Permission::DENY)
      return !index.contains(acl) && !is_denied_anyway(acl, user_of(acl), scope);
    return scope.allows_if_no_acl_found() && !index.says_anything_of({acl.resource_type, sample_resource(acl)});
  });
}

bool is_deny_rule(std::string_view rule) {
  rule = trim(rule);
  return to_lower(rule.substr(0, rule.find_first_of(" \t"))) == "deny";
}

}  // namespace muir::server
