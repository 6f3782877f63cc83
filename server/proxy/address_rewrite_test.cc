#include "server/proxy/address_rewrite.h"

#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/codec/any_message.h"
#include "wire/codec/visit_entities.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using wire::Entity;
using wire::EntityKind;

constexpr std::string_view kUpstreamHost = "upstream.invalid";
constexpr std::int32_t kNode = 1 << 30;

// Gives every array of structs that names something one element.
void add_elements(const wire::StructTable& table, std::int16_t version, void* object) {
  for (const wire::FieldTable& field : table.fields) {
    if (field.structure == nullptr || field.array == nullptr || field.optional != nullptr) continue;
    if (!field.versions.contains(version) || !field.structure->names_entities) continue;
    add_elements(*field.structure, version, field.array->resize(static_cast<std::byte*>(object) + field.offset, 1));
  }
}

// Collects the hosts and ports of a message, and then sets them to those of the upstream broker.
struct Addresses final : wire::EntityVisitor {
  void text(const Entity& entity, std::string_view& value) override {
    if (entity.kind == EntityKind::host) hosts.emplace(std::exchange(value, kUpstreamHost));
  }
  void number(const Entity& entity, std::int64_t& value) override {
    if (entity.kind == EntityKind::port) ports.insert(std::exchange(value, 1234));
    if (entity.kind == EntityKind::node_id) value = kNode;
  }
  void uuid(const Entity&, Uuid&) override {}
  void bytes(const Entity&, ByteView&) override {}
  void null(const Entity&) override {}

  std::set<std::string> hosts;
  std::set<std::int64_t> ports;
};

struct Rewritten {
  Addresses found;
  std::optional<NodeAddress> learned;
};

Rewritten rewrite_sample(const wire::MessageTable& table, std::int16_t version, std::string_view listed) {
  const BrokerAddresses addresses{BrokerAddresses::Routing::port, "proxy", 9000, 9000, 9001, *NodeIds::parse(listed)};
  RemoteCluster cluster({.bootstrap_servers = {{"bootstrap", 1}}});
  wire::AnyMessage response(table);
  add_elements(*table.body, version, response.get());
  Addresses before;
  wire::visit_entities(table, version, response.get(), before);
  const RewrittenAddresses outcome = rewrite_addresses(table, version, response.get(), addresses, cluster);
  EXPECT_TRUE(outcome.is_changed);
  Rewritten rewritten{{}, cluster.address_of(NodeId{kNode})};
  wire::visit_entities(table, version, response.get(), rewritten.found);
  return rewritten;
}

TEST(AddressRewrite, CoversEveryVersionOfEveryResponseOfABroker) {
  std::set<std::string_view> carriers;
  for (const wire::MessageTable* request : wire::all_messages()) {
    if (request->type != wire::MessageType::request || (request->listeners & wire::kBrokerListener) == 0) continue;
    const wire::MessageTable& table = *wire::find_response(static_cast<wire::ApiKey>(request->api_key));
    for (std::int16_t version = table.versions.min; version <= table.versions.max; ++version) {
      if (!can_have_addresses(table, version)) continue;
      SCOPED_TRACE(std::string(table.name) + " " + std::to_string(version));
      carriers.insert(table.name);
      const Rewritten listed = rewrite_sample(table, version, "1,1073741824");
      EXPECT_THAT(listed.found.hosts, ::testing::ElementsAre("proxy"));
      EXPECT_THAT(listed.found.ports, ::testing::ElementsAre(9002));
      EXPECT_EQ(listed.learned.has_value(), table.name != "DescribeQuorumResponse");
      const Rewritten unlisted = rewrite_sample(table, version, "1");
      EXPECT_THAT(unlisted.found.hosts, ::testing::Each(""));
      EXPECT_THAT(unlisted.found.ports, ::testing::Each(-1));
    }
  }
  EXPECT_THAT(carriers,
              ::testing::UnorderedElementsAre("DescribeClusterResponse", "DescribeQuorumResponse", "FetchResponse",
                                              "FindCoordinatorResponse", "MetadataResponse", "ProduceResponse",
                                              "ShareAcknowledgeResponse", "ShareFetchResponse"));
}

}  // namespace
}  // namespace muir::server
