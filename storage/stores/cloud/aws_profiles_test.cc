#include "storage/stores/cloud/aws_profiles.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

TEST(AwsProfiles, AllowCommentsContinuationsAndWindowsFiles) {
  AwsProfiles profiles;
  ASSERT_TRUE(
      parse_aws_profiles("\xef\xbb\xbf[ profile\tdefault ]; c\r\na = 1#2\t; c\r\n# c\r\n  b = 3\r\n"
                         "[default]\nc=4\n[other]\nd=5\n[profile p]\n  e=6\n  f=7",
                         true, profiles));
  EXPECT_EQ(profiles, (AwsProfiles{{"default", {{"a", "1#2\nb = 3"}}}, {"p", {{"e", "6"}, {"f", "7"}}}}));
  for (const char* text : {"a=1", "[default", "[default]\nkey", "\xff\xfe["})
    EXPECT_FALSE(parse_aws_profiles(text, false, profiles)) << text;
}

TEST(AwsProfiles, AreReadAsByBotocore) {
  AwsProfiles profiles;
  ASSERT_TRUE(parse_aws_profiles("[profile \"a b\"]\nAWS_SECURITY_TOKEN: x=y\n[services s]\nS3=u:1", true, profiles));
  EXPECT_EQ(profiles, (AwsProfiles{{"a b", {{"aws_session_token", "x=y"}}}, {"services s", {{"s3", "u:1"}}}}));
}

}  // namespace
}  // namespace muir::storage
