#include "server/metadata/calls/link_call.h"

#include <gmock/gmock.h>

namespace muir::server {
namespace {

LinkResult<LinkCall> sent(const LinkCall& call) {
  KeptTexts texts;
  return read_link_request(make_link_request(call, texts));
}

LinkReply returned(const LinkReply& reply) {
  KeptTexts texts;
  return read_link_response(make_link_response("east", reply, texts));
}

TEST(LinkCall, CarriesNamesThatAreNotUtf8) {
  const auto call = sent({"east", "survey", "a\xff\n", 7});
  ASSERT_TRUE(call);
  EXPECT_EQ(call->verb, "survey");
  EXPECT_TRUE(call->body == "a\xff\n");
  EXPECT_EQ(call->metadata_end, 7);
}

TEST(LinkCall, LimitsNamesAndBodies) {
  EXPECT_TRUE(sent({"", "list", {}}));
  EXPECT_FALSE(sent({"", "status", {}}));
  EXPECT_FALSE(sent({"a/b", "status", {}}));
  EXPECT_FALSE(sent({std::string(101, 'a'), "status", {}}));
  const boost::json::value large(std::string(5'000, 'a'));
  EXPECT_FALSE(sent({"east", "status", large}));
  EXPECT_TRUE(sent({"east", "create", large}));
  EXPECT_FALSE(returned(boost::json::value(std::string(kLinkBodyBytesMax, 'a'))));
}

TEST(LinkCall, EachVerbNeedsItsPermission) {
  for (const char* verb : {"list", "status", "report"})
    EXPECT_EQ(find_link_call(verb).operation, auth::Operation::DESCRIBE_CONFIGS) << verb;
  for (const char* verb : {"create", "check", "alter", "pause", "resume", "switch", "cancel", "failover", "reverse",
                           "delete", "hand-over", "poll", "salt"})
    EXPECT_EQ(find_link_call(verb).operation, auth::Operation::ALTER) << verb;
  for (const char* verb : {"survey", "import.write", "driver.poll", "change", "", "lists", "@traffic"})
    EXPECT_EQ(find_link_call(verb).operation, auth::Operation::CLUSTER_ACTION) << verb;
}

TEST(LinkCall, KeepsWhetherAnErrorIsFinal) {
  EXPECT_TRUE(returned(LinkError{"No.", true}).error().is_final);
  EXPECT_FALSE(returned(LinkError{"Later."}).error().is_final);
  EXPECT_EQ(returned(LinkError{"Later."}).error().message, "Later.");
}

TEST(LinkCall, DistinguishesAnInvalidCallByItsCodeAlone) {
  using enum wire::ErrorCode;
  for (const auto code : {INVALID_CONFIG, CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, REQUEST_TIMED_OUT, NONE}) {
    wire::IncrementalAlterConfigsResponse response;
    response.responses.emplace_back().error_code = code;
    EXPECT_EQ(read_link_response(response).error().is_invalid_call, code == INVALID_CONFIG);
  }
}

TEST(LinkCall, ExplainsTheResponseOfANodeWithoutLinks) {
  wire::IncrementalAlterConfigsResponse response;
  response.responses.emplace_back().error_code = wire::ErrorCode::INVALID_REQUEST;
  const LinkError error = read_link_response(response).error();
  EXPECT_TRUE(error.is_final);
  EXPECT_THAT(error.message, ::testing::HasSubstr("does not support links"));
}

}  // namespace
}  // namespace muir::server
