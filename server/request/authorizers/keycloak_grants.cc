#include "server/request/authorizers/keycloak_grants.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {
namespace {

bool is_scope(auth::Operation operation) {
  return operation >= auth::Operation::READ && operation <= auth::Operation::IDEMPOTENT_WRITE;
}

bool matches_grant(std::string_view pattern, std::string_view name) {
  return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
}

// Java's split() drops empty parts at the end.
std::string_view without_trailing(std::string_view text, char separator) {
  while (text.ends_with(separator)) text.remove_suffix(1);
  return text;
}

std::optional<auth::ResourceType> granted_type(std::string_view lower_case) {
  if (lower_case == "topic") return auth::ResourceType::TOPIC;
  if (lower_case == "group") return auth::ResourceType::GROUP;
  if (lower_case == "cluster") return auth::ResourceType::CLUSTER;
  if (lower_case == "transactionalid") return auth::ResourceType::TRANSACTIONAL_ID;
  if (lower_case == "delegationtoken") return auth::ResourceType::DELEGATION_TOKEN;
  return std::nullopt;
}

// Ignores unknown scopes.
std::optional<std::int32_t> granted_operations(const boost::json::value* scopes) {
  if (scopes == nullptr) return std::nullopt;
  std::int32_t bits = 0;
  if (!scopes->is_array()) return bits;
  for (const boost::json::value& scope : scopes->get_array()) {
    if (!scope.is_string() || scope.get_string().find('-') != boost::json::string::npos) continue;
    const auto operation = auth::operation_of(scope.get_string());
    if (operation && is_scope(*operation)) bits |= 1 << static_cast<int>(*operation);
  }
  return bits;
}

}  // namespace

std::optional<KeycloakGrants> KeycloakGrants::parse(std::string_view body, std::string_view cluster) {
  constexpr std::size_t kQuotedBytesMax = 200;
  const boost::json::value document = json_members::parse_or_null(body);
  if (!document.is_array()) return std::nullopt;
  KeycloakGrants grants;
  for (const boost::json::value& permission : document.get_array()) {
    const std::string_view name = json_members::text(permission, "rsname");
    if (name.empty() || !grants.add(name, granted_operations(json_members::find(permission, "scopes")), cluster)) {
      grants.invalid_name_ = name.substr(0, kQuotedBytesMax);
      break;
    }
  }
  return grants;
}

// A name has the parts TYPE:PATTERN and kafka-cluster:PATTERN, each at most once, separated by a comma.
bool KeycloakGrants::add(std::string_view name, std::optional<std::int32_t> operations, std::string_view cluster) {
  std::optional<Grant> grant;
  std::optional<std::string_view> clusters;
  for (std::string_view rest = without_trailing(name, ','); !rest.empty();) {
    const std::size_t end = std::min(rest.find(','), rest.size());
    const std::string_view part = without_trailing(rest.substr(0, end), ':');
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (std::ranges::count(part, ':') != 1) return false;
    const std::string word = to_lower(part.substr(0, part.find(':')));
    const std::string_view pattern = part.substr(word.size() + 1);
    if (word == "kafka-cluster" && !clusters) {
      clusters = pattern;
    } else if (const auto type = granted_type(word); type && !grant) {
      grant = Grant{*type, std::string(pattern), operations};
    } else {
      return false;
    }
  }
  if (grant && matches_grant(clusters.value_or("*"), cluster)) grants_.push_back(std::move(*grant));
  return true;
}

KeycloakGrants::Outcome KeycloakGrants::find(auth::Operation operation, const auth::Resource& resource) const {
  for (const Grant& grant : grants_) {
    if (grant.type != resource.type || !matches_grant(grant.pattern, resource.name)) continue;
    if (!grant.operations) return Outcome::granted;
    if (*grant.operations == 0 || !is_scope(operation)) return Outcome::invalid;
    if ((*grant.operations >> static_cast<int>(operation) & 1) != 0) return Outcome::granted;
  }
  return invalid_name_ ? Outcome::invalid : Outcome::not_granted;
}

std::size_t KeycloakGrants::memory_bytes() const {
  std::size_t bytes = grants_.capacity() * sizeof(Grant);
  for (const Grant& grant : grants_) bytes += grant.pattern.size();
  return bytes;
}

}  // namespace muir::server
