#pragma once

#include <string>

namespace muir::storage {

// A region in any partition of AWS, and the kind of its endpoints.
struct AwsRegion {
  std::string name;
  bool uses_fips = false;
  bool uses_dual_stack = false;

  // Reads the environment and the profile.  A name such as fips-us-gov-west-1 selects FIPS too.
  static AwsRegion named(const std::string& name);

  std::string s3_endpoint() const;
  std::string sts_endpoint() const;
};

}  // namespace muir::storage
