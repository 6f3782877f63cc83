#include "server/net/response_queue.h"

#include <filesystem>

#include <gtest/gtest.h>

#include "server/transport/errc.h"
#include "server/transport/fake_transport_testing.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {
namespace {

using When = Completion<Result<std::string>>;

EncodedResponse response_of(std::string_view text) {
  EncodedResponse response;
  response.writer.write_view(as_bytes(text));
  return response;
}

Task<Result<EncodedResponse>> now(std::string text) { co_return response_of(text); }

Task<Result<EncodedResponse>> silence() {
  EncodedResponse response;
  response.is_silent = true;
  co_return response;
}

Task<Result<EncodedResponse>> later(When& when) {
  const auto text = co_await when;
  if (!text) co_return text.error();
  co_return response_of(*text);
}

Task<Result<EncodedResponse>> ready(EncodedResponse response) { co_return response; }

std::string framed_response(std::string_view body) {
  std::string frame(4, '\0');
  store_big_endian(reinterpret_cast<std::byte*>(frame.data()), static_cast<std::int32_t>(body.size()));
  return frame + std::string(body);
}

struct ResponseQueueTest : ::testing::Test {
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  FakeTransport peer{shard};
  UnsentResponses held{0};
  ResponseQueue responses{peer, held};
  TaskGroup tasks;
  std::optional<Result<>> waited;

  void TearDown() override {
    run_on(shard, [this] { tasks.spawn("close", responses.close()); });
    EXPECT_EQ(tasks.running(), "");
  }

  static Task<void> note(Task<Result<>> task, std::optional<Result<>>& outcome) { outcome = co_await task; }
  void wait_for(Task<Result<>> task) {
    waited.reset();
    run_on(shard, [&] { tasks.spawn("reader", note(std::move(task), waited)); });
  }
  void push(PendingResponse finish) {
    run_on(shard, [&] { responses.push(std::move(finish)); });
  }
  void complete(When& when, Result<std::string> outcome) {
    run_on(shard, [&] { when.complete(std::move(outcome)); });
  }
};

TEST_F(ResponseQueueTest, SendsResponsesInTheOrderOfTheirRequests) {
  When first, second;
  push(later(first));
  push(later(second));
  push(now("third"));

  complete(second, std::string("second"));
  EXPECT_EQ(peer.received(), "");
  complete(first, std::string("first"));

  EXPECT_EQ(peer.received(), framed_response("first") + framed_response("second") + framed_response("third"));
}

TEST_F(ResponseQueueTest, SendsNothingForASilentResponse) {
  push(now("before"));
  push(silence());
  push(now("after"));

  EXPECT_EQ(peer.received(), framed_response("before") + framed_response("after"));
  EXPECT_TRUE(responses.is_drained());
}

TEST_F(ResponseQueueTest, ClosesAfterAFailureAndSendsNothingMore) {
  When first, last;
  push(later(first));
  push(now("second"));
  push(later(last));
  wait_for(responses.drained());

  complete(first, Result<std::string>(NetErrc::request_malformed));
  EXPECT_TRUE(peer.is_closed());
  EXPECT_FALSE(waited) << "the last request is still in progress";
  complete(last, std::string("last"));

  EXPECT_EQ(peer.received(), "");
  ASSERT_TRUE(waited);
  EXPECT_EQ(waited->error(), NetErrc::request_malformed) << "drained() reports the first failure";
}

TEST_F(ResponseQueueTest, SendsTheResponsesBeforeAFailure) {
  When second;
  push(now("first"));
  push(later(second));
  complete(second, Result<std::string>(NetErrc::request_malformed));

  EXPECT_EQ(peer.received(), framed_response("first"));
}

TEST_F(ResponseQueueTest, DrainedWaitsUntilTheLastByteIsSent) {
  peer.take(7, 7);
  push(now("nine byte"));
  wait_for(responses.drained());
  EXPECT_FALSE(waited);
  EXPECT_TRUE(responses.is_writing());
  EXPECT_EQ(responses.bytes_written(), 7u);

  run_on(shard, [&] { peer.take(100, 100); });

  ASSERT_TRUE(waited);
  EXPECT_TRUE(waited->has_value());
  EXPECT_FALSE(responses.is_writing());
  EXPECT_EQ(peer.received(), framed_response("nine byte"));
}

TEST_F(ResponseQueueTest, HasRoomWaitsAtTheLimitForTheFirstResponse) {
  std::deque<When> whens(ResponseQueue::kWaitingMax);
  for (std::size_t i = 0; i < whens.size(); ++i) {
    wait_for(responses.has_room());
    ASSERT_TRUE(waited) << i;
    push(later(whens[i]));
  }

  wait_for(responses.has_room());
  EXPECT_FALSE(waited) << "there is room for more than kWaitingMax requests";
  complete(whens[1], std::string("second"));
  EXPECT_FALSE(waited) << "the second response is ready, but not sent";
  complete(whens[0], std::string("first"));
  EXPECT_TRUE(waited);

  for (std::size_t i = 2; i < whens.size(); ++i) complete(whens[i], std::string("rest"));
  EXPECT_TRUE(responses.is_drained());
}

// The memory of a request, which counts against queued.max.request.bytes, must be released before the next request is
// read.
TEST_F(ResponseQueueTest, DestroysARequestBeforeDrainedReturns) {
  struct Held {
    bool& is_destroyed;
    ~Held() { is_destroyed = true; }
  };
  struct Begin {
    static PendingResponse holding([[maybe_unused]] std::unique_ptr<Held> held, When& when) {
      co_return response_of(*co_await when);
    }
    static Task<void> look(ResponseQueue& responses, bool& is_destroyed, bool& was_destroyed) {
      const auto drained = co_await responses.drained();
      was_destroyed = drained && is_destroyed;
    }
  };
  bool is_destroyed = false, was_destroyed = false;
  When when;
  push(Begin::holding(std::make_unique<Held>(is_destroyed), when));
  run_on(shard, [&] { tasks.spawn("reader", Begin::look(responses, is_destroyed, was_destroyed)); });

  complete(when, std::string("response"));

  EXPECT_TRUE(was_destroyed);
}

struct SlicedResponsesTest : ResponseQueueTest {
  storage::PosixDisk disk;
  std::filesystem::path path = ::testing::TempDir() + "response_queue_test." + std::to_string(::getpid());
  storage::FilePtr file;

  void SetUp() override {
    file = *disk.open(path, storage::OpenMode::replace).get();
    std::string text;
    for (int i = 0; i < 1000; ++i) text += static_cast<char>('a' + i % 26);
    const ByteView parts[] = {as_bytes(text)};
    ASSERT_TRUE(file->write(0, parts).get());
  }
  void TearDown() override {
    ResponseQueueTest::TearDown();
    std::filesystem::remove(path);
  }

  // Returns a response of memory, a slice of 100 bytes, memory, a slice of 3 bytes, and memory if `has_tail`.
  EncodedResponse sliced(bool has_tail) {
    EncodedResponse response;
    response.slices.push_back({file, 26, 100});
    response.slices.push_back({file, 0, 3});
    response.writer.write_view(as_bytes("head"));
    response.writer.write_records(wire::Records::external(100, 0), false);
    response.writer.write_view(as_bytes("between"));
    response.writer.write_records(wire::Records::external(3, 1), false);
    if (has_tail) response.writer.write_view(as_bytes("tail"));
    return response;
  }

  static std::string expected(bool has_tail) {
    std::string slice;
    for (int i = 0; i < 100; ++i) slice += static_cast<char>('a' + i % 26);
    const std::string size_100("\0\0\0\x64", 4), size_3("\0\0\0\3", 4);
    return framed_response("head" + size_100 + slice + "between" + size_3 + "abc" + (has_tail ? "tail" : ""));
  }
};

TEST_F(SlicedResponsesTest, SendsTheExactBytesForAnyWriteSize) {
  for (std::size_t at_once = 1; at_once <= 140; ++at_once) {
    const bool has_tail = at_once % 2 == 0;
    const std::size_t before = peer.received().size();
    run_on(shard, [&] { peer.take(SIZE_MAX, at_once); });
    push(ready(sliced(has_tail)));
    ASSERT_TRUE(responses.is_drained()) << at_once;
    ASSERT_EQ(peer.received().substr(before), expected(has_tail)) << at_once << " bytes at once";
  }
}

TEST_F(SlicedResponsesTest, LosesNoByteWhenTheTransportBlocks) {
  const std::size_t size = expected(true).size();
  for (std::size_t first = 1; first < size; ++first) {
    const std::size_t before = peer.received().size();
    run_on(shard, [&] { peer.take(first, SIZE_MAX); });
    push(ready(sliced(true)));
    ASSERT_FALSE(responses.is_drained()) << first;
    ASSERT_EQ(peer.received().size() - before, first);
    run_on(shard, [&] { peer.take(size - first, SIZE_MAX); });
    ASSERT_TRUE(responses.is_drained()) << first;
    ASSERT_EQ(peer.received().substr(before), expected(true)) << first;
  }
}

TEST_F(SlicedResponsesTest, ClosesWhenAFileIsTooShort) {
  EncodedResponse response = sliced(true);
  response.slices[0].position = 950;  // Only 50 bytes follow in the file.
  push(ready(std::move(response)));
  push(now("next"));
  wait_for(responses.drained());

  EXPECT_TRUE(peer.is_closed());
  ASSERT_TRUE(waited);
  EXPECT_EQ(waited->error(), NetErrc::file_ended);
  EXPECT_EQ(peer.received().size(), 4u + 4 + 4 + 50) << "nothing is sent after the bytes of the file";
}

}  // namespace
}  // namespace muir::server
