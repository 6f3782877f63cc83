#include "server/request/api_permissions.h"

#include <array>
#include <set>

#include <gtest/gtest.h>

#include "server/request/requested_changes.h"
#include "server/tenancy/tenant/translation.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using enum auth::Operation;
using wire::ApiKey;
using Needed = std::array<auth::Operation, 4>;

Needed needed_by(ApiKey api) {
  const ApiPermissions& row = permissions_of(api);
  return {row.cluster, row.transactional_id, row.group, row.as_node};
}

TEST(ApiPermissions, NamesTheOperationForEachResource) {
  EXPECT_EQ(needed_by(ApiKey::PRODUCE), (Needed{UNKNOWN, WRITE}));
  EXPECT_EQ(needed_by(ApiKey::FETCH), (Needed{UNKNOWN, UNKNOWN, UNKNOWN, CLUSTER_ACTION}));
  EXPECT_EQ(needed_by(ApiKey::HEARTBEAT), (Needed{UNKNOWN, UNKNOWN, READ}));
  EXPECT_EQ(needed_by(ApiKey::TXN_OFFSET_COMMIT), (Needed{UNKNOWN, WRITE, READ}));
  EXPECT_EQ(needed_by(ApiKey::VOTE), Needed{CLUSTER_ACTION});
  EXPECT_EQ(needed_by(ApiKey::UNREGISTER_CONTROLLER), Needed{ALTER});
}

TEST(ApiPermissions, AKeyWithoutARowIsNotServedToTenantsOrByAProxy) {
  for (const ApiKey api : {ApiKey{4}, ApiKey{-1}, ApiKey{1000}}) {
    EXPECT_EQ(needed_by(api), Needed{});
    EXPECT_EQ(api_row(api).audience, Audience::direct);
    EXPECT_EQ(api_row(api).effect, RequestEffect::write);
  }
}

TEST(ApiPermissions, TheAuditLogHasEveryChangeOfMetadata) {
  for (const ApiRow& row : kApiRowsByKey) {
    const bool only_reads = row.effect <= RequestEffect::read;
    EXPECT_FALSE(row.effect >= RequestEffect::metadata_write && !makes_audited_changes(row.api)) << name(row.api);
    EXPECT_FALSE(only_reads && makes_audited_changes(row.api)) << name(row.api);
  }
}

// The others work on the tenant's own users and rules, or their handlers keep tenants apart.
TEST(ApiPermissions, TheNamesInTheApisOfTenantsAreTranslated) {
  using enum ApiKey;
  const std::set<ApiKey> others{DESCRIBE_ACLS,
                                CREATE_ACLS,
                                DELETE_ACLS,
                                DESCRIBE_USER_SCRAM_CREDENTIALS,
                                ALTER_USER_SCRAM_CREDENTIALS,
                                DESCRIBE_CLIENT_QUOTAS,
                                ALTER_CLIENT_QUOTAS,
                                DESCRIBE_LOG_DIRS,
                                ALTER_REPLICA_LOG_DIRS,
                                GET_TELEMETRY_SUBSCRIPTIONS,
                                PUSH_TELEMETRY};
  for (const ApiRow& row : kApiRowsByKey)
    EXPECT_TRUE(row.audience < Audience::direct_tenants || others.contains(row.api) || is_translatable(row.api))
        << name(row.api);
}

// The proxy checks nothing else at the top level of a request that needs a permission on the cluster.
TEST(ApiPermissions, APermissionOnTheClusterIsTheOnlyOneOfItsRow) {
  for (int key = 0; key < 1000; ++key) {
    const Needed needed = needed_by(static_cast<ApiKey>(key));
    if (needed[0] == UNKNOWN) continue;
    EXPECT_EQ(needed, Needed{needed[0]}) << key;
  }
}

}  // namespace
}  // namespace muir::server
