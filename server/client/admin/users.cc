#include "server/client/admin/users.h"

#include <deque>
#include <map>

#include <fmt/format.h>

#include "auth/sasl/scram_credential.h"
#include "server/client/admin/acls.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/quotas.h"
#include "server/config/files/config_text.h"
#include "server/config/name_flaws.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/describe_delegation_token_request.h"
#include "wire/schema/describe_delegation_token_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"
#include "wire/schema/expire_delegation_token_request.h"
#include "wire/schema/expire_delegation_token_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::size_t kSaltBytes = 24;

OperationResult<std::vector<auth::ScramMechanism>> mechanisms_of(const ScramUser& user) {
  if (user.name.empty()) return invalid_argument("The name of a user must not be empty.");
  if (user.mechanism.empty()) return std::vector(std::begin(auth::kScramMechanisms), std::end(auth::kScramMechanisms));
  if (const auto mechanism = auth::parse_scram_mechanism(to_upper(user.mechanism))) return std::vector{*mechanism};
  return invalid_argument(
      fmt::format("The mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512, not '{}'.", user.mechanism));
}

using Iterations = std::map<auth::ScramMechanism, std::int32_t>;

// The operator can only list all users of a tenant.
OperationResult<Iterations> read_iterations(ClusterConnection& cluster, const std::string& user) {
  const auto listed = list_users(cluster);
  if (!listed) return listed.error();
  Iterations found;
  for (const json::value& one : listed->at("users").as_array()) {
    if (one.at("name") != json_text(user)) continue;
    for (const json::value& credential : one.at("credentials").as_array())
      if (const auto mechanism = auth::parse_scram_mechanism(credential.at("mechanism").as_string()))
        found[*mechanism] = credential.at("iterations").to_number<std::int32_t>();
  }
  return found;
}

using UserRequest = wire::AlterUserScramCredentialsRequest;

// Makes the changes that `request` has in `list`, and returns the mechanisms of those that had an effect.  Kafka
// refuses a request that names a user twice, so each has one change.  A broker makes both changes of a tenant's user in
// one step, unless it is of an earlier release.
template <class List>
OperationResult<json::array> alter(ClusterConnection& cluster, const UserRequest& request, List UserRequest::* list,
                                   bool in_one_step) {
  const List& changes = request.*list;
  const std::string subject = fmt::format("user {}", changes.front().name);
  json::array changed;
  for (std::size_t next = 0; next < changes.size();) {
    UserRequest step;
    step.*list = in_one_step ? changes : List{changes[next]};
    const auto response = cluster.call<wire::AlterUserScramCredentialsResponse>(kAnyBroker, step);
    if (!response) return response.error();
    if (response->results.size() != (step.*list).size()) {
      if (in_one_step) return alter(cluster, request, list, false);
      return refused(ErrorCode::UNKNOWN_SERVER_ERROR, subject);
    }
    for (const auto& result : response->results) {
      const auto mechanism = *auth::scram_mechanism(changes[next++].mechanism);
      if (result.error_code == ErrorCode::RESOURCE_NOT_FOUND && !request.deletions.empty()) continue;
      if (result.error_code != ErrorCode::NONE) return refused(result.error_code, subject, result.error_message);
      changed.push_back(json_text(auth::to_text(mechanism)));
    }
  }
  return changed;
}

// Expires the delegation tokens of a user, and returns the ids of those that remain.  A cluster or a listener without
// tokens rejects the first request.
std::vector<std::string> expire_tokens(ClusterConnection& cluster, const std::string& user) {
  wire::DescribeDelegationTokenRequest request;
  request.owners.emplace().push_back({"User", user});
  const auto described = cluster.call<wire::DescribeDelegationTokenResponse>(kAnyBroker, request);
  std::vector<std::string> left;
  if (!described) return left;
  for (const auto& token : described->tokens) {
    if (token.principal_name != user) continue;  // The user may only renew it.
    const wire::ExpireDelegationTokenRequest expiry{.hmac = token.hmac, .expiry_time_period_ms = -1};
    const auto expired = cluster.call<wire::ExpireDelegationTokenResponse>(kAnyBroker, expiry);
    if (!expired || expired->error_code != ErrorCode::NONE) left.emplace_back(token.token_id);
  }
  return left;
}

OperationResult<> remove_access_of_user(ClusterConnection& cluster, const std::string& name) {
  const JsonResult acls = remove_acls(cluster, {.principal = "User:" + name});
  if (!acls && acls.error().code != ErrorCode::SECURITY_DISABLED) return acls.error();
  if (cluster.is_about_tenant()) return {};
  const JsonResult quotas = list_quotas(cluster, {{"user", name}});
  if (!quotas) return quotas.error();
  for (const json::value& quota : quotas->at("quotas").as_array()) {
    QuotaEntity entity;
    for (const json::value& part : quota.at("entity").as_array()) {
      auto& own = entity[std::string(part.at("type").as_string())];
      if (const json::string* const text = part.at("name").if_string()) own = std::string(*text);
    }
    QuotaChanges changes;
    for (const auto& value : quota.at("values").as_object()) changes[std::string(value.key())];
    if (const JsonResult removed = alter_quotas(cluster, entity, changes); !removed) return removed.error();
  }
  return {};
}

}  // namespace

JsonResult list_users(ClusterConnection& cluster) {
  const auto response = cluster.call<wire::DescribeUserScramCredentialsResponse>(
      kAnyBroker, wire::DescribeUserScramCredentialsRequest{.users = std::nullopt});
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "the users", response->error_message);
  json::array users;
  for (const auto& user : response->results) {
    if (user.error_code != ErrorCode::NONE) return refused(user.error_code, "the users", user.error_message);
    json::array credentials;
    for (const auto& credential : user.credential_infos) {
      const auto mechanism = auth::scram_mechanism(credential.mechanism);
      credentials.push_back(json::object{{"mechanism", json_text(mechanism ? auth::to_text(*mechanism) : "UNKNOWN")},
                                         {"iterations", credential.iterations}});
    }
    users.push_back(json::object{{"name", json_text(user.user)},
                                 {"credentials", sorted_by(std::move(credentials), {"mechanism"})}});
  }
  return json::object{{"users", sorted_by(std::move(users), {"name"})}};
}

JsonResult set_user(ClusterConnection& cluster, const ScramUser& user, std::string_view password,
                    std::int32_t iterations, bool keeps_other) {
  const auto mechanisms = mechanisms_of(user);
  if (!mechanisms) return mechanisms.error();
  if (const auto why = flaw_of_scram_user(user.name); !why.empty())
    return invalid_argument(fmt::format("The user '{}' is not set: {}.", user.name, why));
  if (password.empty()) return invalid_argument("The password must not be empty.");
  if (iterations < auth::kScramIterationsMin || iterations > auth::kScramIterationsMax) {
    return invalid_argument(fmt::format("The iterations must be from {} to {}, not {}.", auth::kScramIterationsMin,
                                        auth::kScramIterationsMax, iterations));
  }
  auto wanted = keeps_other || user.mechanism.empty() ? OperationResult<Iterations>(Iterations())
                                                      : read_iterations(cluster, user.name);
  if (!wanted) return wanted.error();
  for (const auth::ScramMechanism mechanism : *mechanisms) (*wanted)[mechanism] = iterations;
  UserRequest request;
  std::deque<OwnedBytes> secrets;
  for (const auto& [mechanism, count] : *wanted) {
    const OwnedBytes& salt = secrets.emplace_back(auth::random_bytes(kSaltBytes));
    const OwnedBytes& salted = secrets.emplace_back(auth::pbkdf2(auth::digest_of(mechanism), password, salt, count));
    request.upsertions.push_back({user.name, static_cast<std::int8_t>(mechanism), count, salt, salted});
  }
  auto changed = alter(cluster, request, &UserRequest::upsertions, cluster.is_about_tenant());
  for (OwnedBytes& secret : secrets) auth::wipe(secret);
  if (!changed) return changed.error();
  return json::object{{"name", json_text(user.name)}, {"mechanisms", std::move(*changed)}, {"iterations", iterations}};
}

json::object access_of_user(ClusterConnection& cluster, const std::string& name) {
  json::object access{{"acls", nullptr}, {"quotas", nullptr}};
  const JsonResult acls = list_acls(cluster, {.principal = "User:" + name});
  if (acls) access["acls"] = acls->at("acls");
  if (acls.error().code == ErrorCode::SECURITY_DISABLED) access["acls"].emplace_array();
  if (const JsonResult quotas = list_quotas(cluster, {{"user", name}})) access["quotas"] = quotas->at("quotas");
  return access;
}

JsonResult delete_user(ClusterConnection& cluster, const ScramUser& user, bool removes_access) {
  if (removes_access && (!user.mechanism.empty() || user.name == "*"))
    return invalid_argument("ACLs and quotas can only be removed with all passwords of one user.");
  const auto mechanisms = mechanisms_of(user);
  if (!mechanisms) return mechanisms.error();
  UserRequest request;
  for (const auth::ScramMechanism mechanism : *mechanisms)
    request.deletions.push_back({user.name, static_cast<std::int8_t>(mechanism)});
  const bool may_have_tokens = user.mechanism.empty() && !cluster.is_about_tenant();
  const auto tokens = may_have_tokens ? expire_tokens(cluster, user.name) : std::vector<std::string>();
  auto deleted = alter(cluster, request, &UserRequest::deletions, cluster.is_about_tenant());
  if (!deleted) return deleted.error();
  if (!tokens.empty())
    return refused(ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH, "",
                   fmt::format("The user {} has no password any more, but can still authenticate with the delegation "
                               "tokens {}. Only their owner and renewers can expire them. Remove the user's ACLs.",
                               user.name, join(tokens, ", ")));
  if (deleted->empty() && !removes_access)
    return refused(ErrorCode::RESOURCE_NOT_FOUND, "", fmt::format("The user {} has no such credential.", user.name));
  json::object result{{"name", json_text(user.name)}, {"mechanisms", std::move(*deleted)}};
  if (user.mechanism.empty()) result[removes_access ? "removed" : "remaining"] = access_of_user(cluster, user.name);
  if (!removes_access) return result;
  auto removed = remove_access_of_user(cluster, user.name);
  if (removed) return result;
  OperationError error = removed.error();
  error.message = fmt::format("The user {} has no password any more, but may still have ACLs or quotas: {}", user.name,
                              error.message);
  return error;
}

}  // namespace muir::server::operations
