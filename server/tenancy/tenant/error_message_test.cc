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
