#include "server/kraft/controller/configs/broker_config_schema.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/topics/describe.h"
#include "server/config/topics/topic_values.h"
#include "server/metadata/state/retention.h"

// The sentences in this file were observed: they are what Apache Kafka answered to the same requests.
namespace muir::server {
namespace {

class BrokerConfigSchemaTest : public ::testing::Test {
 protected:
  std::string problem(ConfigResourceType type, std::string_view name, const DynamicConfigs& wanted) const {
    const auto found = schema.problem_with(type, name, {}, wanted);
    return found ? std::string(wire::name(found->code)) + ": " + found->message.value_or("null") : "NONE";
  }

  BrokerConfigSchema schema{*BrokerConfig::load(BrokerConfig::embedded_default())};
};

// Returns a value that is not the default, as Kafka prints it, and then its other spellings.
std::vector<std::string> spellings_for(const ConfigKey& key) {
  const std::string usual(key.default_text);
  if (key.type == ConfigType::BOOLEAN && usual == "true") return {"false", "False", "FALSE", " false "};
  if (key.type == ConfigType::BOOLEAN) return {"true", "True", "TRUE", " true "};
  if (key.type == ConfigType::DOUBLE) return {"0.25", "+0.25", " .25", "25e-2", "0.25d"};
  if (key.name == "cleanup.policy") return {"compact,delete", " compact , delete ", "compact,delete,compact"};
  if (key.type == ConfigType::LIST) return {"0:1,1:2", " 0:1 , 1:2 "};
  if (key.type == ConfigType::STRING) {
    const std::string word = key.rule.words.empty() ? usual : split_list(key.rule.words).back();
    return {word, " " + word, word + "\t"};
  }
  const std::string number = key.name.ends_with(".level") || key.name == "min.insync.replicas" ? "2" : "2000000";
  return {number, "+" + number, "00" + number, " " + number + " "};
}

TEST_F(BrokerConfigSchemaTest, EveryReaderGetsTheSameValueForEachSpellingAtEachLevel) {
  const BrokerConfig file = *BrokerConfig::load(BrokerConfig::embedded_default());
  const auto read = [](const ConfigKey& key, const ConfigMap& topic, const ConfigMap& node, const ConfigMap& cluster,
                       const BrokerConfig& of_file) {
    const BrokerConfigSchema of_controller(of_file);
    const BrokerConfig broker = of_file.with_dynamic(cluster, node).value();
    const Retention retention = retention_of(topic, overridden_defaults(defaults_of_file(of_file), cluster, node));
    std::string all = fmt::format("{} {} {} {}", of_controller.effective_topic_config(key.name, topic, node, cluster),
                                  retention.ms, retention.bytes, own_topic_value(key.name, topic).value_or(""));
    for (const ConfigEntry& entry : describe_topic(topic, broker)) all += " " + entry.value.value_or("null");
    return all;
  };
  for (const ConfigKey& key : topic_keys()) {
    const auto at_each_level = [&](const std::string& text) {
      std::vector<std::string> values{read(key, {{std::string(key.name), text}}, {}, {}, file)};
      for (const TopicSynonym& synonym : synonyms_of_topic_key(key.name)) {
        ConfigMap given{{std::string(synonym.broker_key), text}};
        values.push_back(read(key, {}, given, {}, file));
        values.push_back(read(key, {}, {}, given, file));
        given.merge(BrokerConfig::embedded_default());
        values.push_back(read(key, {}, {}, {}, BrokerConfig::load(given).value()));
      }
      return values;
    };
    const std::vector<std::string> spellings = spellings_for(key);
    const std::vector<std::string> expected = at_each_level(spellings.front());
    EXPECT_TRUE(expected.front().starts_with(spellings.front() + " ")) << key.name;
    for (const std::string& text : std::span(spellings).subspan(1))
      EXPECT_EQ(at_each_level(text), expected) << key.name << "=" << text;
  }
}

TEST_F(BrokerConfigSchemaTest, RefusesSettingsInKafkasWords) {
  using enum ConfigResourceType;
  EXPECT_EQ(problem(TOPIC, "t", {{"no.such.key", "1"}}), "INVALID_CONFIG: Unknown topic config name: no.such.key");
  EXPECT_EQ(problem(TOPIC, "t", {{"retention.ms", "abc"}}),
            "INVALID_CONFIG: Invalid value abc for configuration retention.ms: Not a number of type LONG");
  EXPECT_EQ(problem(TOPIC, "t", {{"retention.ms", "-5"}}),
            "INVALID_CONFIG: Invalid value -5 for configuration retention.ms: Value must be at least -1");
  EXPECT_EQ(problem(TOPIC, "t", {{"cleanup.policy", "delete,x"}}),
            "INVALID_CONFIG: Invalid value x for configuration cleanup.policy: String must be one of: compact, delete");
  EXPECT_EQ(problem(TOPIC, "", {{"retention.ms", "5"}}), "INVALID_REQUEST: Default topic resources are not allowed.");
  EXPECT_EQ(problem(TOPIC, "a b", {{"retention.ms", "5"}}),
            "INVALID_TOPIC_EXCEPTION: Topic name is invalid: 'a b' contains one or more characters other than ASCII "
            "alphanumerics, '.', '_' and '-'");
  EXPECT_EQ(problem(GROUP, "g", {{"x", "1"}}), "INVALID_CONFIG: Unknown group config name: x");
  EXPECT_EQ(problem(GROUP, "", {{"consumer.session.timeout.ms", "50000"}}),
            "INVALID_REQUEST: Default group resources are not allowed.");
  EXPECT_EQ(problem(GROUP, "g", {{"consumer.session.timeout.ms", "50000"}}), "NONE");
  EXPECT_EQ(problem(CLIENT_METRICS, "s", {{"x", "1"}}), "INVALID_REQUEST: Unknown client metrics configuration: x");
  EXPECT_EQ(problem(CLIENT_METRICS, "s", {{"interval.ms", "1000"}}), "NONE");
}

TEST_F(BrokerConfigSchemaTest, DescribesEveryKeyOfANewTopic) {
  const auto all = schema.effective_topic_configs({{"retention.ms", "5"}}, {}, {{"min.insync.replicas", "2"}});

  EXPECT_EQ(all.size(), 37u);
  const auto find = [&](std::string_view key) {
    for (const auto& one : all) {
      if (one.name == key) return one;
    }
    return EffectiveTopicConfig{};
  };
  EXPECT_EQ(find("retention.ms").value, "5");
  EXPECT_EQ(find("retention.ms").source, 1);
  EXPECT_EQ(find("min.insync.replicas").value, "2");
  EXPECT_EQ(find("min.insync.replicas").source, 3);
}

TEST_F(BrokerConfigSchemaTest, ConvertsTheUnitOfASynonym) {
  ConfigMap file = BrokerConfig::embedded_default();
  file["log.retention.hours"] = "2";
  EXPECT_EQ(BrokerConfigSchema(*BrokerConfig::load(file)).effective_topic_config("retention.ms", {}, {}, {}),
            "7200000");
}

TEST_F(BrokerConfigSchemaTest, FindsASingleSettingWhereverItComesFrom) {
  EXPECT_EQ(schema.effective_topic_config("min.insync.replicas", {}, {}, {}), "1");
  EXPECT_EQ(schema.effective_topic_config("min.insync.replicas", {}, {}, {{"min.insync.replicas", "2"}}), "2");
  EXPECT_EQ(schema.effective_topic_config("min.insync.replicas", {{"min.insync.replicas", "3"}}, {},
                                          {{"min.insync.replicas", "2"}}),
            "3");
  EXPECT_EQ(schema.effective_topic_config("unclean.leader.election.enable", {}, {}, {}), "false");
  EXPECT_EQ(schema.static_min_insync_replicas(), 1);
}

TEST_F(BrokerConfigSchemaTest, KnowsWhichKeysAreLists) {
  EXPECT_TRUE(schema.is_list(ConfigResourceType::TOPIC, "cleanup.policy"));
  EXPECT_FALSE(schema.is_list(ConfigResourceType::TOPIC, "retention.ms"));
  EXPECT_FALSE(schema.is_list(ConfigResourceType::TOPIC, "no.such"));
  EXPECT_EQ(schema.default_value(ConfigResourceType::TOPIC, "cleanup.policy"), "delete");
}

}  // namespace
}  // namespace muir::server
