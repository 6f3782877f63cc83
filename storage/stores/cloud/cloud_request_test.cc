#include "storage/stores/cloud/cloud_request.h"

#include <gtest/gtest.h>

#include "storage/stores/cloud/aws_credentials.h"

namespace muir::storage {
namespace {

TEST(CloudUrl, RejectsCredentialsQueriesAndOtherSchemes) {
  for (const char* text : {"", "a:9000", "file:///a", "http://", "http://u:p@a", "http://a/?sig=1", "http://a:x",
                           "http://a b", "http://[::1"})
    EXPECT_FALSE(CloudUrl::parse(text)) << text;
  EXPECT_EQ(CloudUrl::parse("http://[::1]:90/a/")->below(uri_escaped("b/c d?", "/")).to_string(),
            "http://[::1]:90/a/b/c%20d%3F");
}

TEST(CloudUrl, TokenOfAContainerLeavesTheHostOnlyByTls) {
  EXPECT_TRUE(is_safe_container_url(*CloudUrl::parse("https://a.invalid")));
  EXPECT_TRUE(is_safe_container_url(*CloudUrl::parse("http://127.0.0.2:90")));
  EXPECT_FALSE(is_safe_container_url(*CloudUrl::parse("http://127.0.0.1.invalid")));
}

}  // namespace
}  // namespace muir::storage
