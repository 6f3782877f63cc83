#include "server/metadata/tiering/broker_marks.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

storage::OffsetAndEpoch at_epoch(std::int64_t offset, std::int32_t epoch) { return {Offset{offset}, Epoch{epoch}}; }

const BrokerMark kStoredMark{at_epoch(500, 3), "first", 10};

TEST(BrokerMark, AgreesWithTheProcessThatHasWrittenIt) {
  EXPECT_FALSE((BrokerMark{at_epoch(500, 3), "first", 10}.contradicts(kStoredMark, at_epoch(501, 3))));
}

TEST(BrokerMark, AgreesWithALaterProcess) {
  const BrokerMark later{at_epoch(900, 7), "second", 501};
  EXPECT_FALSE(later.contradicts(kStoredMark, at_epoch(501, 3)));
  EXPECT_FALSE(later.contradicts(kStoredMark, at_epoch(800, 7)));  // The log begins with a snapshot.
}

TEST(BrokerMark, ContradictsALogThatLacksItsRecord) {
  const BrokerMark copy{at_epoch(9000, 4), "copy", 8000};
  EXPECT_TRUE(copy.contradicts(kStoredMark, at_epoch(500, 3)));
  EXPECT_TRUE(copy.contradicts(kStoredMark, at_epoch(7000, 2)));
}

TEST(BrokerMark, ContradictsAnotherProcessThatWasRegisteredAtItsOffset) {
  EXPECT_TRUE((BrokerMark{at_epoch(600, 3), "copy", 10}.contradicts(kStoredMark, at_epoch(601, 3))));
}

}  // namespace
}  // namespace muir::server
