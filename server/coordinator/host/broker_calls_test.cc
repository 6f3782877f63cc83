#include "server/coordinator/host/broker_calls.h"

#include <deque>
#include <numeric>

#include <gtest/gtest.h>

#include "server/coordinator/host/transaction_calls.h"
#include "server/transport/fake_node_testing.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Request = wire::WriteTxnMarkersRequest;
using Response = wire::WriteTxnMarkersResponse;

const PartitionSet kPartitions{{"orders", 0}, {"orders", 1}};

struct BrokerCallsTest : ::testing::Test {
  BrokerCallsTest() {
    // The broker reports partition 0 only.
    node.on<Request, Response>([this](const Request& request) {
      request_sizes.push_back(request.markers.size());
      Response response;
      for (const auto& marker : request.markers)
        response.markers.push_back({marker.producer_id, {{marker.topics.at(0).name, {{0, ErrorCode::NONE}}}}});
      return response;
    });
  }
  ~BrokerCallsTest() override { calls.stop(); }

  Task<bool> send_all(std::vector<std::int64_t> producers, bool loses_broker) {
    TaskGroup sending;
    for (const std::int64_t producer : producers) {
      sent.push_back({{{ProducerId{producer}, 0}}, same_error_for(kPartitions, ErrorCode::UNKNOWN_SERVER_ERROR)});
      sending.spawn("call", calls.send(node.address(), sent.back()));
    }
    if (loses_broker) calls.keep_only({});
    co_await sending.close();
    co_await calls.close();
    co_return true;
  }

  Shard shard{ShardId{0}, "test", system_clock()};
  FakeNode node{shard};
  BrokerCalls<MarkerCall> calls{NodeDialer(shard, nullptr, std::make_shared<const NodeSecurity>(), {}),
                                std::chrono::hours(1)};
  std::deque<MarkerCall> sent;
  std::vector<std::size_t> request_sizes;
};

TEST_F(BrokerCallsTest, SendsWaitingCallsTogetherButEqualKeysApart) {
  shard.run(send_all({1, 2, 3, 2}, false));

  EXPECT_EQ(request_sizes, (std::vector<std::size_t>{1, 2, 1}));
  for (const MarkerCall& call : sent) {
    EXPECT_EQ(call.errors.at({"orders", 0}), ErrorCode::NONE);
    EXPECT_EQ(call.errors.at({"orders", 1}), ErrorCode::NETWORK_EXCEPTION) << "a missing result is no success";
  }
}

TEST_F(BrokerCallsTest, LimitsTheSizeOfARequest) {
  std::vector<std::int64_t> producers(1200);
  std::iota(producers.begin(), producers.end(), 0);
  shard.run(send_all(producers, false));
  EXPECT_EQ(request_sizes, (std::vector<std::size_t>{1, 1000, 199}));
}

TEST_F(BrokerCallsTest, FailsAllCallsToABrokerThatIsNoLongerAlive) {
  shard.run(send_all({1}, false));
  sent.clear();
  node.set_silent(true);

  shard.run(send_all({1, 2, 3}, true));

  for (const MarkerCall& call : sent) EXPECT_EQ(call.errors, same_error_for(kPartitions, ErrorCode::NETWORK_EXCEPTION));
}

}  // namespace
}  // namespace muir::server
