#include "storage/stores/cloud/redaction.h"

#include <gtest/gtest.h>

#include "storage/stores/cloud/credential_service.h"

namespace muir::storage {
namespace {

TEST(Redaction, HidesSecretsAlsoEscapedOrInPart) {
  const std::string form = query_of({{"client_id", "application"}, {"client_secret", "a b&c"}});
  CloudRequest request = form_request({}, form);
  request.headers["authorization"] = "SharedKey myaccount:S1GN/ATU+RE=";
  request.headers["x-amz-security-token"] = "0123456789ABCDEF";
  request.escaped_query = "sig=xyz%2Fxyz%2Bxyz";
  for (const char* echo : {"'a b&c'", "a%20b%26c", "S1GN%252fATU%252bRE", "23456789A...", "xyz/xyz+xyz", "the-key"})
    EXPECT_EQ(Redaction(request, "the-key").clean(std::string("application ") + echo + " myaccount"),
              "application *** myaccount");
  EXPECT_EQ(Redaction().clean("expected " + std::string(64, 'f')), "expected ***");
}

TEST(Redaction, ReturnsOneShortLine) {
  EXPECT_EQ(Redaction().clean("x\r\ny\x1b\x7f\xc2\x9b%0Az"), "x y z");
  EXPECT_EQ(Redaction().clean(std::string(1 << 20, 'x')).size(), Redaction::kTextBytesMax);
}

}  // namespace
}  // namespace muir::storage
