#include "server/transport/tokens/msk_login.h"

#include <cstdlib>

#include <gmock/gmock.h>

#include "wire/codec/base64.h"

namespace muir::server {
namespace {

TEST(MskLogin, SignsForTheRegionInTheNameOfTheBroker) {
  ::setenv("AWS_ACCESS_KEY_ID", "id", 1);
  ::setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
  ::setenv("AWS_SESSION_TOKEN", "", 1);
  ::setenv("AWS_REGION", "sa-east-1", 1);
  ::setenv("AWS_CONFIG_FILE", "/dev/null", 1);
  ::setenv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null", 1);
  const TokenResult token = request_msk_token({}, {});
  ASSERT_TRUE(token) << token.error();
  const ConfigMap regions = {{"b-1.demo.abc.c2.kafka.eu-west-1.amazonaws.com", "eu-west-1"},
                             {"boot-a.c1.kafka-serverless.us-east-2.amazonaws.com", "us-east-2"},
                             {"b-1.demo.kafka.cn-north-1.amazonaws.com.cn", "cn-north-1"},
                             {"balancer.elb.amazonaws.com", "sa-east-1"},
                             {".amazonaws.com", "sa-east-1"},
                             {"localhost", "sa-east-1"}};
  for (const auto& [host, region] : regions) {
    const std::string url(as_text(wire::from_base64url(token->for_host(host))));
    EXPECT_THAT(url, ::testing::StartsWith("https://kafka." + region + ".amazonaws.com/?Action="));
  }
}

TEST(MskLogin, RejectsOptionsThatWouldHaveNoEffect) {
  EXPECT_FALSE(read_msk_login_handler({{"awsRoleSessionName", "s"}}));
  EXPECT_FALSE(read_msk_login_handler({{"awsRoleArn", "r"}, {"awsRoleAccessKeyId", "id"}}));
  EXPECT_FALSE(read_msk_login_handler({{"awsStsRegion", "a/b"}}));
  EXPECT_TRUE(read_msk_login_handler({{"awsRoleArn", "r"}, {"awsDebugCreds", "true"}}));
}

}  // namespace
}  // namespace muir::server
