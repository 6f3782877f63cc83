#include "server/replica/encryption/readability.h"

#include <gtest/gtest.h>

#include "storage/encryption/keys_testing.h"
#include "storage/log/batches_testing.h"

namespace muir::server {
namespace {

using storage::testing::test_key;

const std::string kSegment = "/data/t-0/00000000000000000000.log";

struct TwoEncryptedBatches : storage::testing::LogBench {
  TwoEncryptedBatches() {
    key_slot = storage::testing::slot_with(test_key('1'));
    open();
    EXPECT_TRUE(append({}) && append({}));
  }

  Readability check(char key_digit = '2', const std::string& prefix = "t") {
    Readability found;
    EXPECT_TRUE(check_readability(disk, "/data", prefix, {test_key(key_digit)}, found));
    return found;
  }
};

TEST(Readability, DependsOnTheKeysThatAreLeft) {
  TwoEncryptedBatches log;
  EXPECT_TRUE(log.check().is_unreadable());
  EXPECT_EQ(log.check().unreadable_batches, 2);
  EXPECT_EQ(log.check('1').decryptable_batches, 2);
  EXPECT_EQ(log.check('1').first_finding, kSegment);
  EXPECT_EQ(log.check('1', "other").partitions, 0);
}

TEST(Readability, FindsPlainBatchesInDeletedFiles) {
  TwoEncryptedBatches log;
  ASSERT_TRUE(log.disk.create_directory("/data/t-1.0123456789abcdef-delete").get());
  log.disk.put("/data/t-1.0123456789abcdef-delete/00000000000000000000.log.deleted", storage::testing::make_batch({}));
  EXPECT_EQ(log.check().plain_batches, 1);
  EXPECT_FALSE(log.check().is_unreadable());
}

TEST(Readability, AcceptsATornBatchOnlyIfItIsEncrypted) {
  TwoEncryptedBatches log;
  log.disk.lose_last_bytes(kSegment, 3);
  EXPECT_TRUE(log.check().is_unreadable());
  log.disk.put(kSegment, storage::testing::make_batch({}));
  log.disk.lose_last_bytes(kSegment, 3);
  EXPECT_EQ(log.check().unknown_bytes, 75);
  EXPECT_FALSE(log.check().is_unreadable());
}

}  // namespace
}  // namespace muir::server
