#include "server/broker/links/driver/proxy_roster.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

class ProxyRosterTest : public ::testing::Test {
 protected:
  ProxyRosterTest() {
    link.phase_version = 7;
    link.proxies["proxy"] = "first";
  }

  bool is_confirmed_after(const std::string& incarnation, std::int64_t applied) {
    ProxyPoll report;
    report.id = "proxy";
    report.incarnation = incarnation;
    report.applied = applied;
    roster.add(link, report, Instant());
    return roster.unconfirmed(link).empty();
  }

  LinkRecord link;
  ProxyRoster roster;
};

TEST_F(ProxyRosterTest, OnlyTheCurrentPhaseCountsWhateverTheOrderOfReports) {
  EXPECT_FALSE(is_confirmed_after("first", 5));
  EXPECT_TRUE(is_confirmed_after("first", 7));
  EXPECT_TRUE(is_confirmed_after("first", 5));
}

TEST_F(ProxyRosterTest, AProcessCannotConfirmForItsSuccessor) {
  EXPECT_TRUE(is_confirmed_after("first", 7));
  link.proxies["proxy"] = "second";
  EXPECT_FALSE(roster.unconfirmed(link).empty());
  EXPECT_FALSE(is_confirmed_after("first", 7));
  EXPECT_TRUE(is_confirmed_after("second", 7));
}

}  // namespace
}  // namespace muir::server
