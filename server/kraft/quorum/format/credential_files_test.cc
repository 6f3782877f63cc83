#include "server/kraft/quorum/format/credential_files.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(CredentialFiles, AreTheMetadataLogAndItsFirstRecords) {
  for (const char* path : {"/data/bootstrap.checkpoint", "/data/bootstrap.checkpoint.tmp", "bootstrap.checkpoint",
                           "/data/__cluster_metadata-0/00000000000000000000.log",
                           "/data/__cluster_metadata-0/00000000000000000042-0000000003.checkpoint",
                           "/data/__cluster_metadata-0/00000000000000000042-0000000003.checkpoint.part"})
    EXPECT_TRUE(holds_credentials(path)) << path;
}

TEST(CredentialFiles, AreNoOthers) {
  for (const char* path :
       {"/data/meta.properties", "/data/orders-0/00000000000000000000.log", "/data/.lock",
        "/data/__cluster_metadata-01/00000000000000000000.log", "/data/recovery-point-offset-checkpoint"})
    EXPECT_FALSE(holds_credentials(path)) << path;
}

}  // namespace
}  // namespace muir::server
