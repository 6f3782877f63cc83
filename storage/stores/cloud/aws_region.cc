#include "storage/stores/cloud/aws_region.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/stores/cloud/aws_profiles.h"
#include "wire/base/text.h"

namespace muir::storage {
namespace {

struct AwsPartition {
  const char* region_prefix;
  const char* domain;
  const char* dual_stack_domain;  // S3 does not use it.
};

constexpr AwsPartition kAwsPartitions[] = {
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"", "amazonaws.com", "api.aws"},
};

const AwsPartition& partition_of(const std::string& region) {
  return *std::ranges::find_if(kAwsPartitions,
                               [&](const AwsPartition& one) { return region.starts_with(one.region_prefix); });
}

}  // namespace

AwsRegion AwsRegion::named(const std::string& name) {
  AwsRegion region{name};
  if (name.starts_with("fips-")) region.name = name.substr(5);
  if (name.ends_with("-fips")) region.name = name.substr(0, name.size() - 5);
  region.uses_fips =
      region.name != name || equals_ignoring_case(aws_setting("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"), "true");
  region.uses_dual_stack =
      equals_ignoring_case(aws_setting("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint"), "true");
  return region;
}

std::string AwsRegion::s3_endpoint() const {
  return fmt::format("https://s3{}{}.{}.{}", uses_fips ? "-fips" : "", uses_dual_stack ? ".dualstack" : "", name,
                     partition_of(name).domain);
}

std::string AwsRegion::sts_endpoint() const {
  const bool is_always_fips = name.starts_with("us-gov-") && !uses_dual_stack;
  return fmt::format("https://sts{}.{}.{}", uses_fips && !is_always_fips ? "-fips" : "", name,
                     uses_dual_stack ? partition_of(name).dual_stack_domain : partition_of(name).domain);
}

}  // namespace muir::storage
