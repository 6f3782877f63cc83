#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// {"users": [{"name", "credentials": [{"mechanism", "iterations"}]}]}
JsonResult list_users(ClusterConnection& cluster);

struct ScramUser {
  std::string name;
  std::string mechanism;  // SCRAM-SHA-256 or SCRAM-SHA-512; empty for both.
};

inline constexpr std::int32_t kDefaultScramIterations = 4096;

// Creates a user or changes its password.  With one mechanism it also replaces the password of the other, if the user
// has one, unless `keeps_other`.  Only the salted hash of the password is sent.  Each mechanism is a request
// of its own, so after a failure one of them may have changed.
// {"name", "mechanisms": [NAME], "iterations"}
JsonResult set_user(ClusterConnection& cluster, const ScramUser& user, std::string_view password,
                    std::int32_t iterations = kDefaultScramIterations, bool keeps_other = false);

// Returns what a later user of this name would get.  A list is null if it cannot be read, as the quotas of a tenant by
// the operator.
// {"acls": [see acls.h], "quotas": [see quotas.h]}
boost::json::object access_of_user(ClusterConnection& cluster, const std::string& name);

// Deletes credentials, and with `removes_access` also the user's ACLs and quotas.  Otherwise it fails with
// RESOURCE_NOT_FOUND if the user has none of the credentials.
// {"name", "mechanisms": [NAME]}.  Without a mechanism it has access_of_user() as "remaining" or as "removed".
JsonResult delete_user(ClusterConnection& cluster, const ScramUser& user, bool removes_access = false);

}  // namespace muir::server::operations
