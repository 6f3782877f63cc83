#include "server/config/files/login_config_file.h"

#include <fstream>

#include <gmock/gmock.h>

namespace muir::server {
namespace {

using ::testing::HasSubstr;
using Module = auth::JaasEntry::Module;

const std::vector<std::string> kSections = {"internal.KafkaServer", "KafkaServer"};

std::string written_login_file(std::string_view text) {
  const std::string path = ::testing::TempDir() + "jaas.conf";
  std::ofstream(path, std::ios::binary) << text;
  return path;
}

LoginConfigFile named(const std::string& path) {
  return LoginConfigFile("-Xmx1g -Djava.security.auth.login.config=" + path + " -Drealm=R");
}

std::string section(const std::string& name, const std::string& user) {
  return name + " { org.apache.kafka.common.security.plain.PlainLoginModule required user_" + user + "=x; };\n";
}

std::string failure_of_login_file(const std::string& path) {
  const auto found = named(path).find(kSections, Module::plain);
  return found ? "" : found.error().message;
}

TEST(LoginConfigFile, PropertiesAreThoseOfTheCommandLine) {
  EXPECT_EQ(jvm_properties(" -Da=1 -Xmx1g\t-Db -Dc=x=y\n-Da=2 "), (ConfigMap{{"a", "2"}, {"b", ""}, {"c", "x=y"}}));
}

TEST(LoginConfigFile, FirstSectionThatIsThereCounts) {
  const std::string both =
      written_login_file(section("KafkaServer", "all") + section("internal.KafkaServer", "internal"));
  EXPECT_EQ((*named(both).find(kSections, Module::plain))->options, (auth::JaasOptions{{"user_internal", "x"}}));
  const std::string general = written_login_file(section("KafkaServer", "all"));
  for (const std::string& spelled : {general, "file:" + general, "file://" + general, "=" + general})
    EXPECT_EQ((*named(spelled).find(kSections, Module::plain))->options, (auth::JaasOptions{{"user_all", "x"}}));
  EXPECT_FALSE(*named(general).find(kSections, Module::kerberos));
}

TEST(LoginConfigFile, NoneIsNamedWithoutTheProperty) {
  EXPECT_FALSE(*LoginConfigFile("-Xmx1g").find(kSections, Module::plain));
}

TEST(LoginConfigFile, WarnsOfLettersThatAreLost) {
  EXPECT_THAT(named(written_login_file("// p\xe4w\n")).warning(), HasSubstr("is not UTF-8"));
  EXPECT_EQ(named(written_login_file("// p\xc3\xa4w\n")).warning(), "");
}

TEST(LoginConfigFile, FailureNamesTheFileAndTheCause) {
  EXPECT_THAT(failure_of_login_file("/no/jaas.conf"), HasSubstr("cannot read /no/jaas.conf: No such file"));
  EXPECT_THAT(failure_of_login_file(::testing::TempDir()), HasSubstr("it is a directory"));
  EXPECT_THAT(failure_of_login_file(written_login_file("")), HasSubstr("'internal.KafkaServer' or 'KafkaServer'"));
  EXPECT_THAT(failure_of_login_file(written_login_file("\xef\xbb\xbf" + section("KafkaServer", "a"))),
              HasSubstr("byte-order mark"));
  EXPECT_THAT(failure_of_login_file(written_login_file("\xef\xbb\xbf// x\n" + section("KafkaServer", "a"))),
              HasSubstr("byte-order mark"));
  EXPECT_THAT(failure_of_login_file(written_login_file("\xff\xfe" + std::string("K\0", 2))), HasSubstr("UTF-16"));
  EXPECT_THAT(failure_of_login_file(written_login_file("KafkaServer {\n x")), HasSubstr("line 2"));
}

}  // namespace
}  // namespace muir::server
