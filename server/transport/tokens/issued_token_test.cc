#include "server/transport/tokens/issued_token.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

TEST(IssuedToken, TakesTheLifetimeFromTheTokenAndElseFromTheResponse) {
  constexpr std::string_view kExpiresAt100 = R"({"access_token":"e30.eyJleHAiOjEwMH0.c2ln","expires_in":7})";
  EXPECT_EQ(parse_token_response(200, kExpiresAt100, 40'000)->lifetime, 60s);
  EXPECT_EQ(parse_token_response(200, kExpiresAt100, 400'000)->lifetime, 0s);
  EXPECT_EQ(parse_token_response(200, R"({"access_token":"opaque","expires_in":"7"})", 0)->lifetime, 7s);
  EXPECT_EQ(parse_token_response(200, R"({"access_token":"opaque","expires_in":0e999})", 0)->lifetime, 0s);
  EXPECT_EQ(parse_token_response(200, R"({"id_token":"opaque"})", 0)->lifetime, std::nullopt);
}

TEST(IssuedToken, ShowsOnlyTheCodeOfAnError) {
  EXPECT_EQ(parse_token_response(401, R"({"error":"invalid_client","error_description":"secret"})", 0).error(),
            "the issuer responded with status 401 (invalid_client)");
  EXPECT_EQ(parse_token_response(500, R"({"error":"a\nb"})", 0).error(), "the issuer responded with status 500");
  EXPECT_EQ(parse_token_response(200, "<html>", 0).error(), "the response of the issuer has no access_token");
}

TEST(IssuedToken, ReadsAFileAsWindowsSavesIt) {
  EXPECT_EQ(parse_bearer_token("\xEF\xBB\xBFtoken\r\n", 0)->text, "token");
}

TEST(IssuedToken, RejectsTextThatIsNoToken) {
  for (const char* text : {"", "\n", "Bearer x", "x\1role=admin", "\"x\""}) EXPECT_FALSE(parse_bearer_token(text, 0));
  EXPECT_FALSE(parse_bearer_token(std::string(kTokenResponseBytesMax + 1, 'x'), 0));
}

TEST(IssuedToken, IsRenewedWithinItsWindow) {
  const TokenRenewal renewal{.window_factor = 0.5, .window_jitter = 0.25, .min_period = 400s, .buffer = 300s};
  EXPECT_EQ(renewal_delay(4000s, renewal, 0), 2000s);
  EXPECT_EQ(renewal_delay(4000s, renewal, 1), 3000s);
  EXPECT_EQ(renewal_delay(800s, renewal, 1), 500s);
  EXPECT_EQ(renewal_delay(720s, renewal, 0), 400s);
  EXPECT_EQ(renewal_delay(100s, renewal, 0), 50s);  // Too short for both limits.
  EXPECT_EQ(renewal_delay(0s, renewal, 0), 1s);
}

TEST(IssuedToken, IsSentWithTheExtensions) {
  EXPECT_EQ(bearer_message("t", {{"pool", "p 1"}}), "n,,\1auth=Bearer t\1pool=p 1\1\1");
}

}  // namespace
}  // namespace muir::server
