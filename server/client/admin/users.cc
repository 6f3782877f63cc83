#include "server/client/admin/users.h"

#include <fmt/format.h>

#include "auth/sasl/scram_credential.h"
#include "server/client/admin/json_values.h"
#include "server/config/config_text.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"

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

// Kafka refuses a request that names a user twice, so that each has one change.
OperationResult<> alter(ClusterConnection& cluster, const wire::AlterUserScramCredentialsRequest& request,
                        const std::string& name) {
  const auto response = cluster.call<wire::AlterUserScramCredentialsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->results.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, "user " + name);
  const auto& result = response->results[0];
  if (result.error_code != ErrorCode::NONE) return refused(result.error_code, "user " + name, result.error_message);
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
                    std::int32_t iterations) {
  const auto mechanisms = mechanisms_of(user);
  if (!mechanisms) return mechanisms.error();
  if (password.empty()) return invalid_argument("The password must not be empty.");
  if (iterations < auth::kScramIterationsMin || iterations > auth::kScramIterationsMax) {
    return invalid_argument(fmt::format("The iterations must be from {} to {}, not {}.", auth::kScramIterationsMin,
                                        auth::kScramIterationsMax, iterations));
  }
  json::array changed;
  for (const auth::ScramMechanism mechanism : *mechanisms) {
    const OwnedBytes salt = auth::random_bytes(kSaltBytes);
    OwnedBytes salted = auth::pbkdf2(auth::digest_of(mechanism), password, salt, iterations);
    wire::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back({user.name, static_cast<std::int8_t>(mechanism), iterations, salt, salted});
    const auto altered = alter(cluster, request, user.name);
    auth::wipe(salted);
    if (!altered) return altered.error();
    changed.push_back(json_text(auth::to_text(mechanism)));
  }
  return json::object{{"name", json_text(user.name)}, {"mechanisms", std::move(changed)}, {"iterations", iterations}};
}

JsonResult delete_user(ClusterConnection& cluster, const ScramUser& user) {
  const auto mechanisms = mechanisms_of(user);
  if (!mechanisms) return mechanisms.error();
  json::array deleted;
  for (const auth::ScramMechanism mechanism : *mechanisms) {
    wire::AlterUserScramCredentialsRequest request;
    request.deletions.push_back({user.name, static_cast<std::int8_t>(mechanism)});
    const auto altered = alter(cluster, request, user.name);
    if (!altered && altered.error().code != ErrorCode::RESOURCE_NOT_FOUND) return altered.error();
    if (altered) deleted.push_back(json_text(auth::to_text(mechanism)));
  }
  if (deleted.empty())
    return refused(ErrorCode::RESOURCE_NOT_FOUND, "", fmt::format("The user {} has no such credential.", user.name));
  return json::object{{"name", json_text(user.name)}, {"mechanisms", std::move(deleted)}};
}

}  // namespace muir::server::operations
