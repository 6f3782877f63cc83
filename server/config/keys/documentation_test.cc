#include "server/config/keys/documentation.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "server/config/documentation/key_text.h"

namespace muir::server {
namespace {

std::set<std::string> names_of(std::initializer_list<std::span<const ConfigKey>> tables) {
  std::set<std::string> names;
  for (const auto keys : tables)
    for (const ConfigKey& key : keys) names.emplace(key.name);
  return names;
}

std::set<std::string> names_of(std::initializer_list<std::span<const KeyText>> tables) {
  std::set<std::string> names;
  for (const auto texts : tables)
    for (const KeyText& key : texts) EXPECT_TRUE(names.emplace(key.name).second) << key.name;
  return names;
}

TEST(Documentation, EachKeyHasOneTextAndNoTextIsLeftOver) {
  using namespace detail;
  EXPECT_EQ(names_of({socket_texts(), server_texts(), replication_texts(), log_texts(), quorum_texts(),
                      group_coordinator_texts(), share_texts(), transaction_texts(), remote_storage_texts(),
                      ssl_texts(), sasl_texts(), oauth_texts(), security_texts(), plugin_texts()}),
            names_of({broker_keys(), plugin_keys()}));
  EXPECT_EQ(names_of({topic_texts()}), names_of({server::topic_keys()}));
  EXPECT_EQ(names_of({group_texts()}), names_of({server::group_keys()}));
  EXPECT_EQ(names_of({client_metrics_texts()}), names_of({server::client_metrics_keys()}));
}

TEST(Documentation, EachTextIsMadeOfSentences) {
  const auto check = [](ResourceType resource, std::span<const ConfigKey> keys) {
    for (const ConfigKey& key : keys) {
      const std::string_view text = documentation(resource, key.name);
      ASSERT_GT(text.size(), 20u) << key.name;
      EXPECT_TRUE(text.ends_with(".")) << key.name;
      EXPECT_EQ(text.find("  "), std::string_view::npos) << key.name;
      EXPECT_EQ(std::ranges::count(text, '`') % 2, 0) << key.name;
    }
  };
  check(ResourceType::BROKER, broker_keys());
  check(ResourceType::BROKER, muir_keys());
  check(ResourceType::TOPIC, topic_keys());
  check(ResourceType::GROUP, group_keys());
  check(ResourceType::CLIENT_METRICS, client_metrics_keys());
}

TEST(Documentation, SaysWhatThisVersionDoesOtherwise) {
  EXPECT_TRUE(documentation(ResourceType::BROKER, "num.io.threads").ends_with("see `muir.shards`."));
  EXPECT_TRUE(
      documentation(ResourceType::BROKER, "sasl.oauthbearer.assertion.claim.aud").ends_with("does not use it yet."));
  EXPECT_EQ(documentation(ResourceType::TOPIC, "retention.ms"), key_text(ResourceType::TOPIC, "retention.ms"));
  EXPECT_NE(documentation(ResourceType::BROKER, "muir.shards"), "");
}

TEST(Documentation, IsEmptyForWhatNoTableHas) {
  EXPECT_EQ(documentation(ResourceType::BROKER, "my.key"), "");
  EXPECT_EQ(documentation(ResourceType::BROKER, "listener.name.plaintext.max.connections"), "");
  EXPECT_EQ(documentation(ResourceType::BROKER_LOGGER, "root"), "");
}

}  // namespace
}  // namespace muir::server
