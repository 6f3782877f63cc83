#include "server/tenancy/quota/cpu_sampler.h"

#include <array>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using Choice = CpuSampler::Choice;

TEST(CpuSampler, MeasuresTheFirstRequestsOfEachPeriod) {
  CpuSampler sampler(1);
  for (int period = 0; period < 3; ++period) {
    for (int i = 0; i < CpuSampler::kExactPerPeriod; ++i) EXPECT_EQ(sampler.next(), Choice::exact);
    EXPECT_NE(sampler.next(), Choice::exact);
    sampler.begin_period();
  }
}

TEST(CpuSampler, CountsEachPlaceOfAPatternEqually) {
  constexpr int kRounds = 100'000;
  CpuSampler sampler(1);
  std::array<int, CpuSampler::kOneIn> counted{};
  for (int round = 0; round < kRounds; ++round) {
    for (int& count : counted) count += sampler.next() == Choice::sample ? CpuSampler::kOneIn : 0;
  }
  for (const int count : counted) EXPECT_NEAR(count, kRounds, kRounds * 0.05);
}

}  // namespace
}  // namespace muir::server
