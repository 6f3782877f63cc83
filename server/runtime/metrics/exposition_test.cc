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

TEST(Exposition, WritesALargeGaugeInPieces) {
  Exposition out;
  out.large_gauge("large", "Many series.", [](Exposition::Family& family) {
    for (int series = 0; series < 100'000; ++series) family.add({{"n", std::to_string(series)}}, series);
  });
  out.gauge("small", "One series.", 1);
  std::string whole;
  out.write_to([&whole](std::string_view piece) {
    EXPECT_LT(piece.size(), 100'000u);
    whole += piece;
  });

  EXPECT_TRUE(whole.ends_with("large{n=\"99999\"} 99999\n# HELP small One series.\n# TYPE small gauge\nsmall 1\n"));
  out.fill_large_gauges();
  EXPECT_EQ(out.text(), whole);
}

}  // namespace
}  // namespace muir::server
