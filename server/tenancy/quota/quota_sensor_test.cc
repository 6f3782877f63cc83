#include "server/tenancy/quota/quota_sensor.h"

#include <optional>
#include <random>

#include <gtest/gtest.h>

#include "server/tenancy/quota/transcript_testing.h"

namespace muir::server {
namespace {

const QuotaEntity kProducer{QuotaType::produce, "u", "c"};

QuotaSensor sensor_of(QuotaEntity entity, QuotaWindows windows = {}) { return {std::move(entity), windows, 0}; }

// Reads a transcript of Kafka's results, which covers several quotas one after the other.
struct Transcript {
  std::optional<QuotaSensor> sensor;
  double bound = 0;

  // Returns whether the line begins a new quota.
  bool begins(std::istringstream& words, QuotaType type) {
    std::string first;
    words >> first;
    if (first != "windows") {
      at_ms = std::stoll(first);
      return false;
    }
    QuotaWindows windows;
    words >> windows.samples >> windows.window_ms >> bound;
    windows.window_ms *= 1000;
    sensor.emplace(QuotaEntity{type, "u", {}}, windows, 0);
    return true;
  }
  std::int64_t at_ms = 0;
};

TEST(QuotaSensor, CalculatesTheThrottleTimesOfKafka) {
  Transcript transcript;
  for_each_line("rates.txt", [&](std::istringstream& words) {
    if (transcript.begins(words, QuotaType::produce)) return;
    double value = 0;
    std::int64_t throttle_ms = 0;
    words >> value >> throttle_ms;
    if (value < 0) return transcript.sensor->record_only(value, transcript.bound, transcript.at_ms);
    EXPECT_EQ(transcript.sensor->record(value, transcript.bound, transcript.at_ms), throttle_ms);
  });
}

TEST(QuotaSensor, AcceptsAndRefusesMutationsLikeKafka) {
  Transcript transcript;
  for_each_line("mutations.txt", [&](std::istringstream& words) {
    if (transcript.begins(words, QuotaType::controller_mutation)) return;
    double permits = 0;
    std::string mode;
    std::string verdict;
    std::int64_t throttle_ms = 0;
    words >> permits >> mode >> verdict >> throttle_ms;
    const auto kind = mode == "strict" ? QuotaSensor::Mode::strict : QuotaSensor::Mode::permissive;
    const auto mutation = transcript.sensor->mutate(permits, kind, transcript.bound, transcript.at_ms);
    EXPECT_EQ(mutation.is_refused, verdict == "refused");
    EXPECT_EQ(mutation.throttle_ms, throttle_ms);
  });
}

TEST(QuotaSensor, ThrottlesRequestTimeForAtMostOneWindow) {
  QuotaSensor requests = sensor_of({QuotaType::request, "u", {}});
  QuotaSensor bytes = sensor_of(kProducer);

  EXPECT_EQ(requests.record(1000, 1, 5000), 1000);
  EXPECT_EQ(bytes.record(1000, 1, 5000), 990'000);
}

TEST(QuotaSensor, AppliesANewLimitImmediately) {
  QuotaSensor sensor = sensor_of(kProducer);
  EXPECT_EQ(sensor.record(5000, 1000, 0), 0);
  EXPECT_GT(sensor.record(1, 100, 10), 0);
  EXPECT_EQ(sensor.record(1, 1000, 20), 0);
}

TEST(QuotaSensor, ReturnsItsMetrics) {
  QuotaSensor sensor = sensor_of(kProducer);
  sensor.record(1000, 50, 0);
  sensor.throttled(300, 0);
  sensor.throttled(100, 10);

  const auto metrics = sensor.metrics(10'000);

  EXPECT_EQ(metrics.bound, 50);
  EXPECT_EQ(metrics.rate, 100);
  EXPECT_EQ(metrics.throttle_time, 200);
}

TEST(QuotaSensor, ReturnsTheTokensOfMutations) {
  QuotaSensor sensor = sensor_of({QuotaType::controller_mutation, "u", {}});
  sensor.mutate(7, QuotaSensor::Mode::strict, 1, 0);
  EXPECT_EQ(sensor.metrics(0).tokens, 4);
}

// Tests clients that wait for their throttle time.  For any distribution of requests, their long-term rate is the quota
// and not more, and clients below the quota are not delayed.
class QuotaSensorLongRun : public ::testing::Test {
 protected:
  const unsigned seed = std::random_device{}();
  std::mt19937 random{seed};
  int below(int limit) { return std::uniform_int_distribution(0, limit - 1)(random); }
};

TEST_F(QuotaSensorLongRun, RateStaysCloseToTheQuota) {
  SCOPED_TRACE(seed);
  for (int round = 0; round < 50; ++round) {
    const double bound = 1000 * (1 + below(100));
    QuotaSensor sensor = sensor_of(kProducer);
    const int clients = 1 + below(8);
    std::vector<std::int64_t> free_at(static_cast<std::size_t>(clients));
    double total = 0;
    constexpr std::int64_t kRunMs = 200'000;
    for (std::int64_t now = 0; now < kRunMs; now += 1 + below(20)) {
      for (std::int64_t& free : free_at) {
        if (free > now) continue;
        const double value = below(static_cast<int>(bound / 10));
        total += value;
        free = now + sensor.record(value, bound, now);
      }
    }
    const double rate = total / (kRunMs / 1000);
    const double at_most = bound * (1 + 11.0 / (kRunMs / 1000)) + clients * bound / 10;
    EXPECT_LE(rate, at_most) << "round " << round;
    EXPECT_GE(rate, bound * 0.9) << "round " << round;
  }
}

// If a client leaves each request the time that it takes at the rate of the quota, its throttle time is never longer
// than that.
TEST_F(QuotaSensorLongRun, DoesNotDelayAClientBelowTheQuota) {
  SCOPED_TRACE(seed);
  QuotaSensor sensor = sensor_of(kProducer);
  std::int64_t now = 0;
  for (int i = 0; i < 20'000; ++i) {
    const int value = 1 + below(500);
    ASSERT_LE(sensor.record(value, 1000, now), value) << "request " << i;
    now += value + below(3);  // At most 1000 per second, for any request size.
  }
}

}  // namespace
}  // namespace muir::server
