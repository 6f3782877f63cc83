#include "server/transport/response_reader.h"

#include <string>

#include <gtest/gtest.h>

#include "server/transport/errc.h"
#include "server/transport/fake_transport_testing.h"

namespace muir::server {
namespace {

std::string frame_of(const std::string& body) {
  std::string frame(4, '\0');
  store_big_endian(reinterpret_cast<std::byte*>(frame.data()), static_cast<std::int32_t>(body.size()));
  return frame + body;
}

struct ResponseReaderTest : ::testing::Test {
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  FakeTransport transport{shard};
  ResponseReader reader;
  OwnedBytes scratch = OwnedBytes(16);

  // Returns the next response, or "none" if more bytes must arrive.
  std::string next() {
    const auto frame = reader.next(transport, scratch);
    if (!frame) return frame.error().message();
    if (!*frame) return "none";
    return std::string(as_text((*frame)->bytes()));
  }
};

TEST_F(ResponseReaderTest, ReturnsResponsesThatArriveTogether) {
  transport.send(frame_of("one") + frame_of("") + frame_of("3"));
  EXPECT_EQ(next(), "one");
  EXPECT_EQ(next(), "");
  EXPECT_EQ(next(), "3");
  EXPECT_EQ(next(), "none");
}

TEST_F(ResponseReaderTest, PutsPiecesTogether) {
  const std::string frame = frame_of("a response that is larger than the scratch memory");
  for (const char byte : frame.substr(0, frame.size() - 1)) {
    transport.send(std::string(1, byte));
    EXPECT_EQ(next(), "none");
  }
  transport.send(frame.substr(frame.size() - 1) + frame_of("next"));
  EXPECT_EQ(next(), frame.substr(4));
  while (next() != "next") {
  }
}

TEST_F(ResponseReaderTest, AcceptsMoreThanItsLimitIfItIsTold) {
  reader.accept_any_size();
  transport.send(std::string("\x09\0\0\0", 4) + "first");
  EXPECT_EQ(next(), "none");
  EXPECT_EQ(reader.arrived_bytes(), 9u);
}

TEST_F(ResponseReaderTest, RefusesAnImpossibleSize) {
  transport.send(std::string("\xff\xff\xff\xff", 4));
  EXPECT_EQ(next(), make_error_code(NetErrc::frame_size_invalid).message());
}

}  // namespace
}  // namespace muir::server
