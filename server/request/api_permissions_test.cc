#include "server/request/api_permissions.h"

#include <array>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using enum auth::Operation;
using wire::ApiKey;
using Needed = std::array<auth::Operation, 4>;

Needed needed_by(ApiKey api) {
  const ApiPermissions row = permissions_of(api);
  EXPECT_TRUE(row.api == api);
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

TEST(ApiPermissions, AreEmptyForAKeyWithoutARow) {
  for (const ApiKey api : {ApiKey::API_VERSIONS, ApiKey{-1}, ApiKey{1000}}) EXPECT_EQ(needed_by(api), Needed{});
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
