#include "server/runtime/http/http_text.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(HttpText, AValueCannotAddAField) {
  EXPECT_EQ(form_encoded({{"scope", "a b&c=d+%\r\n"}, {"x", "-._*~\xc3\xa4"}, {"empty", ""}, {"last", " "}}),
            "scope=a+b%26c%3Dd%2B%25%0D%0A&x=-._*%7E%C3%A4&empty=&last=+");
}

TEST(HttpText, ASecretCannotAddAHeader) {
  EXPECT_EQ(basic_authorization("a", "\r\nb"), "Authorization: Basic YToNCmI=\r\n");
}

}  // namespace
}  // namespace muir::server
