#include "auth/sasl/jaas_file.h"

#include <gtest/gtest.h>

namespace muir::auth {
namespace {

using Module = JaasEntry::Module;

constexpr std::string_view kPlain = "org.apache.kafka.common.security.plain.PlainLoginModule";

std::optional<std::string> property(const std::string& name) {
  return name == "realm" ? std::optional<std::string>("EXAMPLE.COM") : std::nullopt;
}

// `text` with P for the class of PLAIN.
JaasFile::Result parse(std::string text) {
  for (auto at = text.find("P "); at != std::string::npos; at = text.find("P ", at + kPlain.size()))
    text.replace(at, 1, kPlain);
  return JaasFile::parse(text, property);
}

std::string failure_of(std::string text) {
  const auto file = parse(std::move(text));
  return file ? "" : file.error();
}

std::string value_in_file(const std::string& value) {
  const auto file = parse("KafkaServer { P required a=" + value + "; };");
  return file ? file->find("KafkaServer", Module::plain)->options.at("a") : "refused: " + file.error();
}

TEST(JaasFile, ReadsEverySection) {
  const auto file = parse(
      "// Of the broker\r\nKafkaServer\r\n{\r\n  P required\r\n  username=\"admin\"\r\n  user_alice=\"a b\";\r\n};\r\n"
      "internal.KafkaServer { P required user_bob=b; };\n"
      "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=z; };\n");
  ASSERT_TRUE(file) << file.error();
  EXPECT_EQ(file->find("KafkaServer", Module::plain)->options,
            (JaasOptions{{"username", "admin"}, {"user_alice", "a b"}}));
  EXPECT_EQ(file->find("internal.KafkaServer", Module::plain)->options, (JaasOptions{{"user_bob", "b"}}));
  EXPECT_TRUE(file->has_section("Client"));
  EXPECT_FALSE(file->find("Client", Module::plain));
  EXPECT_FALSE(file->has_section("kafkaserver"));
}

TEST(JaasFile, SectionHasALoginModuleForEachMechanism) {
  const auto file = parse(
      "KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required username=s;"
      " P optional user_a=1; P optional user_a=2 user_b=3; };");
  ASSERT_TRUE(file) << file.error();
  EXPECT_EQ(file->find("KafkaServer", Module::scram)->options, (JaasOptions{{"username", "s"}}));
  EXPECT_EQ(file->find("KafkaServer", Module::plain)->options, (JaasOptions{{"user_a", "1"}, {"user_b", "3"}}));
  EXPECT_FALSE(file->find("KafkaServer", Module::kerberos));
}

TEST(JaasFile, LettersAreUtf8) {
  EXPECT_EQ(value_in_file("\"p\xc3\xa4w\""), "p\xc3\xa4w");
  EXPECT_EQ(value_in_file("\"p\xe4w\""), "p\xef\xbf\xbdw");
}

TEST(JaasFile, PropertiesOfTheJvmAreReplaced) {
  EXPECT_EQ(value_in_file("\"kafka/h@${realm}\""), "kafka/h@EXAMPLE.COM");
  EXPECT_EQ(value_in_file("\"${/}etc${/}keytab\""), "/etc/keytab");
  EXPECT_EQ(value_in_file("\"a$ $b pa${{x}}y ${c\""), "a$ $b pa${{x}}y ${c");
  EXPECT_NE(value_in_file("\"${other}\"").find("KAFKA_OPTS does not define"), std::string::npos);
}

TEST(JaasFile, FailureNamesItsLineAndNoValue) {
  for (const char* text : {
           "KafkaServer { P required\n a=hunter2 };",
           "KafkaServer { P required\n a=hunter2; }",
           "KafkaServer { P required\n a=hunter2;",
           "KafkaServer P required\n a=hunter2; };",
           "KafkaServer { P maybe\n a=hunter2; };",
           "KafkaServer { P required\n a=hunter2, b=c; };",
           "KafkaServer { P required\n a={hunter2}; };",
           "KafkaServer { P required a=b; };\nKafkaServer { P required a=hunter2; };",
       }) {
    const std::string failure = failure_of(text);
    EXPECT_TRUE(failure.starts_with("line ")) << text << ": " << failure;
    EXPECT_EQ(failure.find("hunter2"), std::string::npos) << failure;
  }
}

TEST(JaasFile, EmptySectionIsNone) {
  const auto file = parse("KafkaServer { };");
  ASSERT_TRUE(file);
  EXPECT_FALSE(file->has_section("KafkaServer"));
}

}  // namespace
}  // namespace muir::auth
