#include "server/config/container/variable_lines.h"

#include <gmock/gmock.h>

#include "server/config/files/properties.h"

namespace muir::server {
namespace {

using ::testing::HasSubstr;

TEST(VariableLines, AreLinesOfAPropertiesFile) {
  VariableLines lines;
  ASSERT_TRUE(lines.add("A", "broker.rack", "a\\tb\\"));
  ASSERT_TRUE(lines.add("B", "node.id", "1"));
  ASSERT_TRUE(lines.add_literal("C", "ssl.key.password", "a\\tb"));

  const ConfigMap expected = {{"broker.rack", "a\tb"}, {"node.id", "1"}, {"ssl.key.password", "a\\tb"}};
  EXPECT_EQ(*parse_properties(lines.text()), expected);
}

TEST(VariableLines, NameTheVariableBehindEachKeyOfAMessage) {
  VariableLines lines;
  ASSERT_TRUE(lines.add("KAFKA_NODE_ID", "node.id", "x"));
  ASSERT_TRUE(lines.add("KAFKA_PORT", "port", "1"));

  EXPECT_EQ(lines.name_variables("Invalid value x for configuration node.id: Not a number."),
            "Invalid value x for configuration node.id (KAFKA_NODE_ID): Not a number.");
  EXPECT_EQ(lines.name_variables("Unknown: port, report, port.x, \"node.id\"."),
            "Unknown: port (KAFKA_PORT), report, port.x, \"node.id (KAFKA_NODE_ID)\".");
}

TEST(VariableLines, RefuseAMalformedEscape) {
  VariableLines lines;
  const auto refused = lines.add("KAFKA_BROKER_RACK", "broker.rack", "\\u12");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("KAFKA_BROKER_RACK"));
}

}  // namespace
}  // namespace muir::server
