#include "storage/stores/cloud/aws_region.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

TEST(AwsRegion, EachPartitionHasItsDomain) {
  for (const auto& [name, domain] : {std::pair{"us-gov-west-1", "amazonaws.com"},
                                     {"cn-north-1", "amazonaws.com.cn"},
                                     {"eusc-de-east-1", "amazonaws.eu"},
                                     {"us-iso-east-1", "c2s.ic.gov"},
                                     {"us-isob-east-1", "sc2s.sgov.gov"},
                                     {"eu-isoe-west-1", "cloud.adc-e.uk"},
                                     {"us-isof-south-1", "csp.hci.ic.gov"}})
    EXPECT_EQ(AwsRegion{name}.s3_endpoint(), std::string("https://s3.") + name + "." + domain);
}

TEST(AwsRegion, FipsAndDualStackChangeTheHosts) {
  ::setenv("AWS_USE_DUALSTACK_ENDPOINT", "TRUE", 1);
  const AwsRegion both = AwsRegion::named("fips-us-east-2");
  ::unsetenv("AWS_USE_DUALSTACK_ENDPOINT");
  EXPECT_EQ(both.s3_endpoint(), "https://s3-fips.dualstack.us-east-2.amazonaws.com");
  EXPECT_EQ(both.sts_endpoint(), "https://sts-fips.us-east-2.api.aws");
  EXPECT_EQ((AwsRegion{"us-gov-west-1", true}.sts_endpoint()), "https://sts.us-gov-west-1.amazonaws.com");
}

}  // namespace
}  // namespace muir::storage
