#include "server/tenancy/tenant/error_message.h"

#include <gtest/gtest.h>

#include "server/tenancy/tenant/translation_testing.h"

namespace muir::server {
namespace {

class ErrorMessage : public ::testing::Test {
 protected:
  ErrorMessage() { session_.tenant = make_tenant("acme"); }

  std::string shown(std::string_view message) { return to_client_message(state_, message); }
  std::string client_text(const Uuid& stored) { return session_.topic_ids().to_client(stored).to_string(); }

  TenantSession session_;
  TranslationState state_{session_, wire::ApiKey::CREATE_TOPICS};
};

TEST_F(ErrorMessage, HasTheClientsNamesAndLimit) {
  EXPECT_EQ(shown("Topic 'acme__a.b' collides with existing topic: acme__a_b"),
            "Topic 'a.b' collides with existing topic: a_b");
  EXPECT_EQ(shown("longer than the max allowed length 249"), "longer than the max allowed length 243");
}

TEST_F(ErrorMessage, HasNoTopicOfTheOperator) {
  EXPECT_EQ(shown("Topic 'acme__a' collides with existing topic: acme._a"), "Topic 'a' collides with a reserved name");
  EXPECT_EQ(shown("x (collides with existing topics: acme__a, acme..a), y (collides with existing topic: acme_.y)"),
            "x (collides with a reserved name), y (collides with a reserved name)");
  EXPECT_EQ(shown("The write to __consumer_offsets-7 failed"), "The write to an internal topic failed");
  EXPECT_EQ(shown("No topic acme____consumer_offsets"), "No topic __consumer_offsets");
}

TEST_F(ErrorMessage, HasNoAddressesAndNoClasses) {
  EXPECT_EQ(shown("Lost kafka-7.internal:9092 (id: 7 rack: eu-1a isFenced: false)."), "Lost node 2.");
  for (const std::string address : {"10.0.0.1:9092", "kafka/10.0.0.1:9092", "INNER://kafka:19092", "[fd00::1]:9092"})
    EXPECT_EQ(shown("No connection to " + address + "."), "No connection to a broker.");
  EXPECT_EQ(shown("Unable to find partition acme__a.b:1234."), "Unable to find partition a.b:1234.");
  EXPECT_EQ(shown("Unknown. Registered assignors are: [sticky, com.host.Own]."), "Unknown.");
  EXPECT_EQ(shown("/srv/kafka/0.log (No space) in Log(dir=/srv/kafka)"), "/data (No space) in Log(dir=/data)");
  EXPECT_EQ(shown("Group acme__/a/b not found"), "Group /a/b not found");
}

TEST_F(ErrorMessage, HasTheClientsPattern) {
  state_.patterns.emplace_back("acme__(?:", "x)");
  EXPECT_EQ(shown("`acme__(?:` is not valid"), "`x)` is not valid");
}

TEST_F(ErrorMessage, HasTheNumbersOfNodes) {
  EXPECT_EQ(shown("expected 1234567891 in [1234567891]"), "expected 1 in [1]");
  EXPECT_EQ(shown("Broker 7 has 7 partitions of 1048576 bytes"), "Broker 2 has 7 partitions of 1048576 bytes");
  EXPECT_EQ(shown("The active controller appears to be node 3000."), "The active controller appears to be node -1.");
  state_.unknown_nodes.push_back(5);
  EXPECT_EQ(shown("includes broker 2147483647, but"), "includes broker 5, but");
  EXPECT_EQ(shown("offset 99999999999999999999"), "offset 99999999999999999999");
}

TEST_F(ErrorMessage, HasTheClientsIdsOfTheTopicsInTheRequestAndTheResponse) {
  constexpr std::uint64_t kTopics = 1000;
  for (std::uint64_t i = 1; i <= kTopics; ++i) state_.topic_ids.push_back(Uuid::from_halves(5, i));
  state_.last_topic_id = Uuid::from_halves(6, 6);
  for (const Uuid& id : {state_.topic_ids.front(), state_.topic_ids.back(), state_.last_topic_id})
    EXPECT_EQ(shown("acme__g-" + id.to_string() + ":acme__t-0"), "g-" + client_text(id) + ":t-0");
}

TEST_F(ErrorMessage, DoesNotTellWhichIdReachesAForeignTopic) {
  state_.last_topic_id = Uuid::from_halves(6, 6);
  const std::string foreign = Uuid::from_halves(7, 7).to_string();
  EXPECT_EQ(shown("Topic 'acme__" + foreign + "' exists"), "Topic '" + foreign + "' exists");
}

TEST_F(ErrorMessage, HasNoPathsAndNoConnections) {
  EXPECT_EQ(shown("Error while appending to acme__t-0 in dir /var/kafka"), "Error while appending to t-0 in dir /data");
  EXPECT_EQ(shown("Corrupt file /var/kafka/0.log at 1 / 2"), "Corrupt file /data at 1 / 2");
  EXPECT_EQ(shown("Request Request(connectionId=10.0.0.1:9092-10.0.0.2:1) needs ALTER"),
            "The request is not authorized.");
}

}  // namespace
}  // namespace muir::server
