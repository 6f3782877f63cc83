#include "server/config/files/file_letters.h"

#include <set>

#include <gmock/gmock.h>

namespace muir::server {
namespace {

using ::testing::HasSubstr;

// A directory called größe in UTF-8, and what Kafka makes of it.
constexpr auto kReleased =
    "/data/gr\xc3\xb6\xc3\x9f"
    "e";
constexpr auto kKafkas =
    "/data/gr\xc3\x83\xc2\xb6\xc3\x83\xc2\x9f"
    "e";

struct DirectoryLetters : ::testing::Test {
  // What log.dirs is after the choice, or the failure.
  std::string chosen(const std::set<std::string>& formatted, const std::string& before = "") {
    ConfigMap keys = {{"log.dirs", before + kKafkas}, {"node.id", "1"}};
    const auto done = choose_directories(
        keys, {{"log.dirs", before + kReleased}, {"node.id", "1"}},
        [&](const std::string& directory) { return formatted.contains(directory); }, warnings);
    return done ? keys.at("log.dirs") : done.error().message;
  }

  std::vector<std::string> warnings;
};

TEST_F(DirectoryLetters, AreThoseOfKafkaForANewDirectory) {
  EXPECT_EQ(chosen({}), kKafkas);
  EXPECT_EQ(chosen({kKafkas}), kKafkas);
  EXPECT_TRUE(warnings.empty());
}

TEST_F(DirectoryLetters, KeepADirectoryOfTheFirstRelease) {
  EXPECT_EQ(chosen({kReleased}), kReleased);
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_THAT(warnings[0], HasSubstr(kReleased));
  EXPECT_EQ(chosen({"/a", kReleased}, "/a, "), std::string("/a,") + kReleased);
}

TEST_F(DirectoryLetters, AreRefusedWhereBothDirectoriesAreFormatted) {
  EXPECT_THAT(chosen({kReleased, kKafkas}), HasSubstr("both are formatted"));
}

TEST(FileLetters, WarningNamesKeysAndNoValue) {
  std::vector<std::string> warnings;
  warn_of_other_letters("server.properties", {{"a", "p\xc3\x83\xc2\xa4w"}, {"b", "1"}, {"c", "\xc3\xa4"}},
                        {{"a", "p\xc3\xa4w"}, {"b", "1"}, {"c", "\xc3\xa4"}}, warnings);
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_THAT(warnings[0], HasSubstr("server.properties has non-ASCII characters in a. "));
  EXPECT_THAT(warnings[0], HasSubstr("ISO 8859-1"));
  EXPECT_THAT(warnings[0], Not(HasSubstr("\xc3")));
}

TEST(FileLetters, ByteOrderMarkIsNamedUnlessItMarksAComment) {
  const std::string mark = "\xef\xbb\xbf", kafkas_mark = "\xc3\xaf\xc2\xbb\xc2\xbf";
  for (const std::string& first : {mark, kafkas_mark}) {
    for (const char* comment : {"", "#", "!", "#comment"}) {
      ConfigMap keys = {{first + comment, "x"}, {"node.id", "1"}};
      EXPECT_TRUE(check_byte_order_mark(keys));
      EXPECT_EQ(keys, (ConfigMap{{"node.id", "1"}}));
    }
    ConfigMap keys = {{first + "node.id", "1"}};
    const auto checked = check_byte_order_mark(keys);
    ASSERT_FALSE(checked);
    EXPECT_THAT(checked.error().message, HasSubstr("byte-order mark"));
    EXPECT_THAT(checked.error().message, HasSubstr(" node.id:"));
  }
}

TEST(FileLetters, EncodingKeyAsksForUtf8) {
  EXPECT_TRUE(wants_utf_8({{"muir.properties.encoding", " utf-8 "}}));
  EXPECT_FALSE(wants_utf_8({{"muir.properties.encoding", "ISO-8859-1"}}));
  EXPECT_FALSE(wants_utf_8({}));
}

}  // namespace
}  // namespace muir::server
