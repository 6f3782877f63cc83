#include "server/net/unsent_responses.h"

#include <deque>
#include <string>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

struct Client final : UnsentResponses::Holder {
  Client(UnsentResponses& held, std::string& log, char name) : held_(held), log_(log), name_(name) {}
  ~Client() { held_.hold(*this, 0); }
  void holds(std::int64_t bytes) { held_.hold(*this, bytes); }
  void drop_responses() override { log_ += name_; }

  UnsentResponses& held_;
  std::string& log_;
  char name_;
};

struct UnsentResponsesTest : ::testing::Test {
  UnsentResponses held{100};
  std::string given_up;
  Client a{held, given_up, 'a'}, b{held, given_up, 'b'}, c{held, given_up, 'c'};
};

TEST_F(UnsentResponsesTest, HoldsResponsesUpToTheLimit) {
  a.holds(60);
  b.holds(40);
  EXPECT_EQ(given_up, "");
  EXPECT_EQ(held.bytes(), 100);
  c.holds(1);
  EXPECT_EQ(given_up, "a");
  EXPECT_EQ(held.bytes(), 41);
}

TEST_F(UnsentResponsesTest, DropsTheOldestResponsesFirst) {
  b.holds(1);
  a.holds(60);
  c.holds(60);
  EXPECT_EQ(given_up, "ba");
}

TEST_F(UnsentResponsesTest, DoesNotCountSentBytes) {
  a.holds(90);
  a.holds(10);
  b.holds(80);
  a.holds(0);
  c.holds(20);
  EXPECT_EQ(given_up, "");
  EXPECT_EQ(held.bytes(), 100);
}

TEST_F(UnsentResponsesTest, OneConnectionExceedsTheLimitUntilAnotherNeedsMemory) {
  a.holds(101);
  EXPECT_EQ(given_up, "");
  b.holds(1);
  EXPECT_EQ(given_up, "a");
  EXPECT_EQ(held.bytes(), 1);
}

TEST_F(UnsentResponsesTest, OnlyOneConnectionOfAllShardsExceedsTheLimit) {
  const LimitPart limit(100, 2);
  UnsentResponses first(limit), second(limit);
  Client x(first, given_up, 'x'), y(second, given_up, 'y');
  x.holds(101);
  y.holds(25);
  EXPECT_EQ(given_up, "");
  y.holds(26);
  EXPECT_EQ(given_up, "y");
}

TEST_F(UnsentResponsesTest, ResponsesBecomeSmallerBeforeAConnectionIsClosed) {
  for (const std::size_t shards : {1, 8, 191}) {
    UnsentResponses of_shard(LimitPart(256 << 20, shards));
    std::deque<Client> clients;
    while (clients.size() < 100) clients.emplace_back(of_shard, given_up, 'x').holds(of_shard.records_bytes_max());
    EXPECT_EQ(given_up, "") << shards;
    EXPECT_LT(of_shard.records_bytes_max(), 1 << 20);
    clients.clear();
    EXPECT_GE(of_shard.records_bytes_max(), 4 << 20);
  }
}

TEST_F(UnsentResponsesTest, DropsNothingWithoutALimit) {
  UnsentResponses unbounded(0);
  Client much(unbounded, given_up, 'm');
  much.holds(std::int64_t{1} << 40);
  EXPECT_EQ(given_up, "");
}

}  // namespace
}  // namespace muir::server
