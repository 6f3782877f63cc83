#include "server/proxy/broker_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muir::server {
namespace {

using Routing = BrokerAddresses::Routing;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr NodeId kHigh{2'147'483'647};

BrokerAddresses addresses(Routing routing, bool has_tenants = false) {
  return {routing, "b{node}.example", 9000, 19000, 9100, *NodeIds::parse("5-6, 2147483647"), has_tenants};
}

TEST(NodeIds, NumbersFollowTheOrderOfTheList) {
  const auto ids = NodeIds::parse("7,0-1,2147483646-2147483647");
  ASSERT_TRUE(ids);
  EXPECT_THAT(ids->all(), ElementsAre(7, 0, 1, 2'147'483'646, 2'147'483'647));
  EXPECT_EQ(ids->numbers().number_of(0), 2);
}

TEST(NodeIds, RefusesWhatIsNoListOfDistinctIds) {
  for (const char* text :
       {"", "a", "-1", "3-2", "1,", "1-2-3", "01", "2147483648", "1-3,2", "0-1024", "0-2147483647"}) {
    const auto ids = NodeIds::parse(text);
    ASSERT_FALSE(ids) << text;
    EXPECT_THAT(ids.error().message, HasSubstr("muir.proxy.node.ids"));
  }
  EXPECT_TRUE(NodeIds::parse("1-1024"));
}

TEST(BrokerAddresses, EachListedBrokerHasAPort) {
  const BrokerAddresses by_port = addresses(Routing::port);
  EXPECT_THAT(by_port.ports(), ElementsAre(9000, 9100, 9101, 9102));
  EXPECT_EQ(by_port.advertised(kHigh), (NodeAddress{"b2147483647.example", 19102}));
  EXPECT_EQ(by_port.advertised(NodeId{7}), std::nullopt);
  EXPECT_EQ(by_port.node_at(9102, "b5.example", ""), kHigh);
  EXPECT_EQ(by_port.node_at(9000, "b5.example", ""), kNoNode);
  EXPECT_EQ(by_port.node_at(9099, "", ""), std::nullopt);
  EXPECT_EQ(by_port.node_at(9103, "", ""), std::nullopt);
}

TEST(BrokerAddresses, EveryBrokerHasAServerName) {
  const BrokerAddresses by_name = addresses(Routing::sni);
  EXPECT_THAT(by_name.ports(), ElementsAre(9000));
  EXPECT_EQ(by_name.advertised(NodeId{7}), (NodeAddress{"b7.example", 19000}));
  EXPECT_EQ(by_name.advertised(kNoNode), std::nullopt);
  EXPECT_EQ(by_name.node_at(9000, "b7.example", ""), NodeId{7});
  for (const char* other : {"", "b", "b.example", "b07.example", "b-1.example", "b7.example.org", "bootstrap.example"})
    EXPECT_EQ(by_name.node_at(9000, other, ""), kNoNode) << other;
}

TEST(BrokerAddresses, TheNamesOfTenantsHaveNumbersInsteadOfIds) {
  const BrokerAddresses by_name = addresses(Routing::sni, true);
  EXPECT_EQ(by_name.advertised(kHigh), (NodeAddress{"b3.example", 19000}));
  EXPECT_EQ(by_name.advertised(NodeId{7}), std::nullopt);
  EXPECT_EQ(by_name.node_at(9000, "b3.example", ""), kHigh);
  EXPECT_EQ(by_name.node_at(9000, "1.acme.example", "{node}.acme.example"), NodeId{5});
  EXPECT_EQ(by_name.node_at(9000, "b5.example", ""), std::nullopt);
}

}  // namespace
}  // namespace muir::server
