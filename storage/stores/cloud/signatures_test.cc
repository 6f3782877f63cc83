#include "storage/stores/cloud/signatures.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

// The case get-vanilla of AWS's test suite for Signature Version 4.
TEST(SigV4Signer, MatchesTheExampleOfAws) {
  const CloudCredentials credentials{"AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"};
  CloudRequest request{.url = *CloudUrl::parse("https://example.amazonaws.com:443")};
  SigV4Signer{credentials, "us-east-1", "service", 1'440'938'160'000}.sign(request);
  EXPECT_EQ(
      request.headers["authorization"],
      "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
      "SignedHeaders=host;x-amz-date, Signature=5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31");
}

}  // namespace
}  // namespace muir::storage
