#include "server/tenancy/tenant/produce_translation.h"

#include <random>

#include <gtest/gtest.h>

#include "server/tenancy/tenant/translation_state.h"
#include "server/tenancy/tenant/translation_testing.h"
#include "wire/codec/sample_message_testing.h"

namespace muir::server {
namespace {

using wire::ProduceRequest;
using wire::ProduceResponse;

// Compares the short cuts with the walk over the schema, for random messages of every version.
struct ProduceTranslation : ::testing::Test {
  static constexpr int kMessages = 300;

  ProduceTranslation() { std::cout << "seed " << seed << "\n"; }

  // Returns whether the short cut has translated the message.
  template <class Message, class ShortCut, class Walk>
  bool compare(std::int16_t version, const Message& message, ShortCut short_cut, Walk walk) {
    TenantSession session;
    session.tenant = tenant;
    TranslationState state(session, wire::ApiKey::PRODUCE);
    Message quick = message, expected = message;
    const bool is_done = short_cut(session, version, quick);
    if (is_done) walk(state, Message::table(), version, &expected);
    EXPECT_TRUE(quick == expected) << "version " << version;
    return is_done;
  }

  const std::uint32_t seed = std::random_device{}();
  const std::shared_ptr<const Tenant> tenant = make_tenant("a");
  wire::SampleMessages samples{seed};
  wire::JsonStorage storage;
};

TEST_F(ProduceTranslation, EqualsTheWalkForRequests) {
  for (std::int16_t version = ProduceRequest::kVersions.min; version <= ProduceRequest::kVersions.max; ++version) {
    int done = 0;
    for (int i = 0; i < kMessages; ++i) {
      ProduceRequest request;
      samples.fill(ProduceRequest::table(), version, storage, &request);
      done += compare(version, request, try_to_stored, translate_request) && !request.topic_data.empty() ? 1 : 0;
    }
    EXPECT_GT(done, 0) << "version " << version;
  }
}

TEST_F(ProduceTranslation, EqualsTheWalkForResponses) {
  for (std::int16_t version = ProduceRequest::kVersions.min; version <= ProduceRequest::kVersions.max; ++version) {
    int done = 0;
    for (int i = 0; i < kMessages; ++i) {
      ProduceResponse response;
      samples.fill(ProduceResponse::table(), version, storage, &response);
      // Each bit removes one reason for the walk, so that each of the others is met alone.
      if ((i & 1) != 0) response.node_endpoints.clear();
      for (auto& topic : response.responses) {
        if ((i & 2) != 0) topic.name = storage.keep(tenant->prefix() + std::string(topic.name));
        for (auto& partition : topic.partition_responses) {
          if ((i & 4) != 0) partition.record_errors.clear();
          if ((i & 8) != 0) partition.current_leader = {};
          partition.error_message = (i & 16) != 0 ? std::nullopt : std::optional("Topic a__orders is full.");
        }
      }
      done += compare(version, response, try_to_client, translate_response) && !response.responses.empty() ? 1 : 0;
    }
    EXPECT_GT(done, 0) << "version " << version;
  }
}

TEST_F(ProduceTranslation, LeavesARequestWithTooManyNamesToTheWalk) {
  ProduceRequest request;
  for (std::size_t i = 0; i < TenantSession::kKeptNamesMax; ++i)
    request.topic_data.emplace_back().name = storage.keep(std::to_string(i));
  EXPECT_TRUE(compare(12, request, try_to_stored, translate_request));
  request.topic_data.emplace_back().name = "one more";
  EXPECT_FALSE(compare(12, request, try_to_stored, translate_request));
}

}  // namespace
}  // namespace muir::server
