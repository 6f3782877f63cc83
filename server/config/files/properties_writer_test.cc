#include "server/config/files/properties_writer.h"

#include <gtest/gtest.h>

#include "server/config/files/properties.h"

namespace muir::server {
namespace {

TEST(PropertiesWriter, WritesOneLinePerKeyInAscii) {
  EXPECT_EQ(write_properties({{"node.id", "1"}, {"broker.rack", "größe €"}}),
            "broker.rack=gr\\u00f6\\u00dfe \\u20ac\nnode.id=1\n");
}

TEST(PropertiesWriter, WritesWhatIsReadBack) {
  const ConfigMap config = {
      {"plain", "a=b:c#d!e"},     {"blanks", "  a b  "}, {"escapes", "C:\\temp\\new\\u0041\\"},
      {"lines", "a\nb\r\n\tc\f"}, {"letters", "ä€😀"},   {"key with =:#! \\", "x"},
      {"#comment", "x"},          {"empty", ""},
  };
  const auto read = parse_properties(write_properties(config));
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(*read, config);
}

TEST(PropertiesWriter, ReplacesWhatIsNotUtf8) { EXPECT_EQ(escape_property_value("a\xff"), "a\\ufffd"); }

}  // namespace
}  // namespace muir::server
