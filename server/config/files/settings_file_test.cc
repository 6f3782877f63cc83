#include "server/config/files/settings_file.h"

#include <fstream>

#include <gmock/gmock.h>

namespace muir::server {
namespace {

using ::testing::HasSubstr;

std::string written(std::string_view text) {
  const std::string path = ::testing::TempDir() + "settings.properties";
  std::ofstream(path, std::ios::binary) << text;
  return path;
}

GivenSettings read(std::string_view text, const std::vector<std::string>& overrides = {}) {
  const auto given = read_settings_file(written(text), overrides);
  EXPECT_TRUE(given) << given.error().message;
  return given ? *given : GivenSettings{};
}

std::string failure_of_file(const std::string& path) {
  const auto given = read_settings_file(path);
  return given ? "" : given.error().message;
}

// The same settings as people and Windows save them.
TEST(SettingsFile, FormsOfOneFileHaveTheSameSettings) {
  const ConfigMap expected = {{"node.id", "1"}, {"broker.rack", "r 1"}};
  for (const std::string_view text : {
           "node.id=1\nbroker.rack=r 1\n",
           "node.id=1\r\nbroker.rack=r 1\r\n",
           "node.id=1\rbroker.rack=r 1",
           "\n\n  node.id = 1\n\n\tbroker.rack : r 1\n\n",
           "# Saved by an editor\r\n\r\nnode.id=1\r\nbroker.rack=r 1",
           "\xef\xbb\xbf# With a byte-order mark\r\nnode.id=1\r\nbroker.rack=r 1\r\n",
           "\xef\xbb\xbf\r\nnode.id=1\r\nbroker.rack=r 1\r\n",
       })
    EXPECT_EQ(read(text).keys, expected) << text;
}

TEST(SettingsFile, OtherLettersAreReadAsInJavaWithAWarning) {
  const GivenSettings latin = read("broker.rack=p\xe4w\nnode.id=1\n");
  EXPECT_EQ(latin.keys.at("broker.rack"), "p\xc3\xa4w");
  ASSERT_EQ(latin.warnings.size(), 1u);
  EXPECT_THAT(latin.warnings[0], HasSubstr("broker.rack"));
  EXPECT_EQ(read("broker.rack=p\xc3\xa4w\n").keys.at("broker.rack"), "p\xc3\x83\xc2\xa4w");
  EXPECT_TRUE(read("# p\xc3\xa4w\nbroker.rack=p\\u00e4w\n").warnings.empty());
}

TEST(SettingsFile, EncodingKeyGivesTheReadingOfTheFirstRelease) {
  const std::string text = "broker.rack=p\xc3\xa4w\n";
  const GivenSettings by_key = read(text + "muir.properties.encoding=UTF-8\n");
  EXPECT_EQ(by_key.keys.at("broker.rack"), "p\xc3\xa4w");
  EXPECT_TRUE(by_key.warnings.empty());
  EXPECT_EQ(read(text, {"muir.properties.encoding=UTF-8"}).keys.at("broker.rack"), "p\xc3\xa4w");
}

TEST(SettingsFile, FailureNamesTheFileAndTheCause) {
  const std::string path = written("\xff\xfe" + std::string("n\0=\0", 4));
  EXPECT_THAT(failure_of_file(path), HasSubstr(path));
  EXPECT_THAT(failure_of_file(path), HasSubstr("UTF-16"));
  EXPECT_THAT(failure_of_file(written("\xef\xbb\xbfnode.id=1\n")), HasSubstr("byte-order mark"));
  EXPECT_THAT(failure_of_file(written("a=\\u00\n")), HasSubstr("line 1"));
  EXPECT_THAT(failure_of_file(::testing::TempDir()), HasSubstr("it is a directory"));
  EXPECT_THAT(failure_of_file("/no/such/file"), HasSubstr("cannot read /no/such/file: No such file"));
}

}  // namespace
}  // namespace muir::server
