#include "server/admin/metrics/scrape_gate.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using enum TenantScrape;

constexpr Instant kNow{std::chrono::hours(1)};

TEST(ScrapeGate, AdmitsTwoScrapesOfATenantAtATimeWhileItIsOpen) {
  ScrapeGate gate;
  EXPECT_EQ(gate.begin("a", kNow), unavailable);
  gate.set_open(true);
  EXPECT_EQ(gate.begin("a", kNow), written);
  EXPECT_EQ(gate.begin("a", kNow), written);
  EXPECT_EQ(gate.begin("b", kNow), written);
  EXPECT_EQ(gate.begin("a", kNow + std::chrono::hours(1)), too_frequent);
}

TEST(ScrapeGate, AdmitsABurstAndThenOneScrapeInEachInterval) {
  ScrapeGate gate;
  gate.set_open(true);
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(gate.begin("a", kNow), written);
    gate.end("a", {});
  }
  EXPECT_EQ(gate.begin("a", kNow), too_frequent);
  EXPECT_EQ(gate.begin("a", kNow + ScrapeGate::kInterval), written);
  EXPECT_EQ(gate.begin("a", kNow + ScrapeGate::kInterval), too_frequent);
}

TEST(ScrapeGate, PausesLongerAfterAnExpensiveScrape) {
  ScrapeGate gate;
  gate.set_open(true);
  ASSERT_EQ(gate.begin("a", kNow), written);
  gate.end("a", std::chrono::seconds(2));
  EXPECT_EQ(gate.begin("a", kNow + std::chrono::seconds(36)), too_frequent);
  EXPECT_EQ(gate.begin("a", kNow + std::chrono::seconds(37)), written);
}

}  // namespace
}  // namespace muir::server
