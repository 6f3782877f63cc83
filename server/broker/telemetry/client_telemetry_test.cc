#include "server/broker/telemetry/client_telemetry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muir::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using wire::ErrorCode;

constexpr Instant kStart{std::chrono::hours(1)};
constexpr std::chrono::milliseconds kInterval{1000};

ClientTelemetry::Client client(std::uint64_t number, std::string principal = "User:a") {
  return {Uuid::from_halves(1, number), std::move(principal), "app", {{"*"}, kInterval, 0}};
}

std::string text_of(ClientTelemetry& telemetry, Instant now) {
  Exposition out;
  telemetry.write(out, now);
  return out.text();
}

TEST(ClientTelemetry, AdmitsOnePushPerIntervalAndPrincipal) {
  ClientTelemetry telemetry;
  EXPECT_EQ(telemetry.admit_push(client(1), {}, kStart), ErrorCode::NONE);
  EXPECT_EQ(telemetry.admit_push(client(1, "User:b"), {.is_terminating = true}, kStart), ErrorCode::NONE);
  EXPECT_EQ(telemetry.admit_push(client(1), {}, kStart + kInterval / 2), ErrorCode::THROTTLING_QUOTA_EXCEEDED);
  EXPECT_EQ(telemetry.admit_push(client(1), {}, kStart + kInterval), ErrorCode::NONE);
}

TEST(ClientTelemetry, ForgetsSilentClientsAndThoseBeyondTheLimit) {
  ClientTelemetry telemetry;
  for (std::uint64_t i = 0; i <= ClientTelemetry::kClientsMax; ++i) telemetry.admit_push(client(i), {}, kStart);
  telemetry.store(client(0), {{.name = "evicted"}});
  telemetry.store(client(1), {{.name = "kept"}});
  EXPECT_THAT(text_of(telemetry, kStart), AllOf(HasSubstr("muir_telemetry_clients 16384\n"),
                                                HasSubstr("kafka_client_kept{"), Not(HasSubstr("evicted"))));
  EXPECT_THAT(text_of(telemetry, kStart + std::chrono::minutes(1)),
              AllOf(HasSubstr("muir_telemetry_clients 0\n"), Not(HasSubstr("kept"))));
}

TEST(ClientTelemetry, DropsSeriesBeyondTheLimits) {
  ClientTelemetry telemetry;
  std::vector<ClientDataPoint> points(ClientTelemetry::kClientSeriesMax + 1);
  for (std::size_t i = 0; i < points.size(); ++i) points[i].name = std::to_string(i);
  for (std::uint64_t i = 0; i <= ClientTelemetry::kSeriesMax / ClientTelemetry::kClientSeriesMax; ++i) {
    telemetry.admit_push(client(i), {}, kStart);
    telemetry.store(client(i), points);
  }
  Exposition out({"muir_"});
  telemetry.write(out, kStart);
  EXPECT_THAT(out.text(), HasSubstr("muir_telemetry_dropped_points_total 1051\n"));
}

}  // namespace
}  // namespace muir::server
