#include "server/runtime/metrics/exposition.h"

#include <cmath>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(Exposition, KeepsTheSeriesOfANameTogether) {
  Exposition out;
  auto& first = out.counter("a_total", "First.");
  out.gauge("b", "Second.", std::nan(""));
  first.add({{"topic", "t"}, {"partition", "0"}}, 9007199254740991);
  EXPECT_EQ(out.text(),
            "# HELP a_total First.\n# TYPE a_total counter\na_total{topic=\"t\",partition=\"0\"} 9007199254740991\n"
            "# HELP b Second.\n# TYPE b gauge\nb NaN\n");
}

TEST(Exposition, KeepsLabelValuesAsText) {
  EXPECT_EQ(Labels().with("group", "\"\\\n\xff").text(), "group=\"\\\"\\\\\\n\xEF\xBF\xBD\"");
}

TEST(Exposition, WritesOnlyWantedNames) {
  Exposition out({"kafka_log_"});
  out.gauge("kafka_brokers", "Unwanted.", 1);
  EXPECT_EQ(out.text(), "");
  EXPECT_TRUE(out.wants("kafka_"));
  EXPECT_TRUE(out.wants("kafka_log_log_"));
  EXPECT_FALSE(out.wants("muir_"));
}

}  // namespace
}  // namespace muir::server
