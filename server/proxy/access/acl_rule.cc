#include "server/proxy/access/acl_rule.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "auth/acl/network.h"
#include "server/config/files/config_text.h"
#include "server/proxy/access/rule_words.h"

namespace muir::server {
namespace {

using auth::Acl;
using auth::ResourceType;
using Words = std::span<const RuleWord>;

constexpr std::string_view kSyntax = "expected `allow|deny PRINCIPAL... to OPERATION... on RESOURCE... [from HOST...]`";

// Removes and returns the words before `keyword`, and removes the keyword.  Without it, that is all words.
Words take_until(Words& words, std::string_view keyword) {
  const auto end = std::ranges::find(words, keyword, &RuleWord::text);
  const Words taken(words.begin(), end);
  words = Words(end == words.end() ? end : end + 1, words.end());
  return taken;
}

ConfigResult<> set_principal(const RuleWord& word, Acl& acl) {
  const std::size_t colon = word.text.find(':');
  if (colon == 0 || colon == std::string::npos || colon + 1 == word.text.size())
    return invalid_config(fmt::format("`{}` is not a principal; write User:NAME or User:*", word.text));
  // A rule with such a list would match nobody, which is dangerous if it denies.
  if (!word.ends_in_quotes && word.text.find(',') != std::string::npos)
    return invalid_config(fmt::format("`{}` has a comma; separate principals by spaces, or use quotes", word.text));
  acl.principal = word.text;
  return {};
}

ConfigResult<> set_operation(const RuleWord& word, Acl& acl) {
  const auto operation = auth::operation_of(word.text);
  if (!operation || *operation == auth::Operation::ANY) {
    return invalid_config(
        fmt::format("`{}` is not an operation; use all, read, write, create, delete, alter, describe, cluster-action, "
                    "describe-configs, alter-configs, idempotent-write or two-phase-commit",
                    word.text));
  }
  acl.operation = *operation;
  return {};
}

ConfigResult<> set_resource(const RuleWord& word, Acl& acl) {
  const std::size_t colon = std::min(word.text.find(':'), word.text.size());
  acl.resource_type = auth::resource_type_of(word.text.substr(0, colon)).value_or(ResourceType::UNKNOWN);
  acl.resource_name = word.text.substr(std::min(colon + 1, word.text.size()));
  const bool is_prefix = !word.ends_in_quotes && acl.resource_name.size() > 1 && acl.resource_name.back() == '*';
  acl.pattern_type = is_prefix ? auth::PatternType::PREFIXED : auth::PatternType::LITERAL;
  if (is_prefix) acl.resource_name.pop_back();
  const ResourceType type = acl.resource_type;
  if (type == ResourceType::CLUSTER && colon == word.text.size()) acl.resource_name = auth::kClusterName;
  const bool has_names =
      type == ResourceType::TOPIC || type == ResourceType::GROUP || type == ResourceType::TRANSACTIONAL_ID;
  if (has_names ? acl.resource_name.empty() : type != ResourceType::CLUSTER || acl.resource_name != auth::kClusterName)
    return invalid_config(fmt::format(
        "`{}` is not a resource; write cluster, topic:NAME, group:NAME or transactional-id:NAME", word.text));
  if (!word.ends_in_quotes && !acl.is_wildcard() && acl.resource_name.find_first_of(",*") != std::string::npos)
    return invalid_config(
        fmt::format("`{}` has a comma, or a * before its end; separate resources by spaces, or use quotes", word.text));
  return {};
}

// An IPv6 address has many spellings, so it becomes a network of one address.
ConfigResult<> set_host(const RuleWord& word, Acl& acl) {
  acl.host = word.text;
  if (acl.host == auth::kEverything) return {};
  if (!auth::Network::is_network(acl.host) && acl.host.find(':') != std::string::npos) acl.host += "/128";
  if (auth::Network::parse(auth::Network::is_network(acl.host) ? acl.host : acl.host + "/32")) return {};
  return invalid_config(fmt::format("`{}` is not an IP address or a network such as 10.0.0.0/8", word.text));
}

// Replaces each ACL by one for each word.
ConfigResult<> multiply(std::vector<Acl>& acls, Words words, ConfigResult<> (*set)(const RuleWord&, Acl&)) {
  if (words.empty()) return invalid_config(std::string(kSyntax));
  if (acls.size() * words.size() > kAclsPerRuleMax)
    return invalid_config(fmt::format("the rule stands for more than {} ACLs; split it", kAclsPerRuleMax));
  std::vector<Acl> product;
  for (const Acl& acl : acls) {
    for (const RuleWord& word : words)
      if (auto done = set(word, product.emplace_back(acl)); !done) return done;
  }
  acls = std::move(product);
  return {};
}

}  // namespace

ConfigResult<std::vector<Acl>> parse_acl_rule(std::string_view rule) {
  const auto split = split_rule(rule);
  if (!split) return split.error();
  const std::string verb = split->empty() ? "" : to_lower(split->front().text);
  if (verb != "allow" && verb != "deny") return invalid_config(std::string(kSyntax));
  Words rest = Words(*split).subspan(1);
  const Words principals = take_until(rest, "to");
  std::vector<RuleWord> operations;
  for (const RuleWord& word : take_until(rest, "on")) {
    for (std::string& name : split_list(word.text))
      if (!name.empty()) operations.push_back({std::move(name)});
  }
  const bool has_hosts = std::ranges::find(rest, "from", &RuleWord::text) != rest.end();
  const Words resources = take_until(rest, "from");
  if (operations.empty() || resources.empty()) return invalid_config(std::string(kSyntax));

  std::vector<Acl> acls{{.host = std::string(auth::kEverything),
                         .permission = verb == "allow" ? auth::Permission::ALLOW : auth::Permission::DENY}};
  ConfigResult<> done = multiply(acls, principals, set_principal);
  if (done) done = multiply(acls, operations, set_operation);
  if (done) done = multiply(acls, resources, set_resource);
  if (done && has_hosts) done = multiply(acls, rest, set_host);
  if (!done) return done.error();
  return acls;
}

}  // namespace muir::server
