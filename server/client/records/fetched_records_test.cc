#include "server/client/records/fetched_records.h"

#include <gmock/gmock.h>

#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

using ::testing::ElementsAre;

OwnedBytes batch(std::int64_t offset, const std::vector<std::string>& values, std::int64_t transaction_of = -1,
                 bool is_marker = false) {
  wire::BatchOptions options;
  options.base_offset = Offset{offset};
  options.producer_id = ProducerId{transaction_of};
  options.is_transactional = transaction_of >= 0;
  options.is_control = is_marker;
  wire::BatchBuilder builder(options);
  for (const std::string& value : values) {
    wire::NewRecord record;
    record.value = as_bytes(value);
    EXPECT_TRUE(builder.append(record));
  }
  return *builder.build();
}

struct FetchedRecordsTest : ::testing::Test {
  void add(const OwnedBytes& more) { bytes.insert(bytes.end(), more.begin(), more.end()); }
  std::vector<std::string> read(std::vector<FetchedRecords::Aborted> aborted = {}, std::size_t count_max = 100) {
    std::vector<std::string> values;
    const auto wants_more = records.read(bytes, std::move(aborted), position, [&](const wire::RecordView& record) {
      values.emplace_back(as_text(*record.value));
      return values.size() < count_max;
    });
    EXPECT_TRUE(wants_more);
    return values;
  }

  FetchedRecords records;
  OwnedBytes bytes;
  std::int64_t position = 0;
};

TEST_F(FetchedRecordsTest, StartAtThePosition) {
  add(batch(10, {"a", "b", "c"}));
  add(batch(13, {"d"}));
  position = 12;
  EXPECT_THAT(read(), ElementsAre("c", "d"));
  EXPECT_EQ(position, 14);
}

TEST_F(FetchedRecordsTest, StopAfterTheLastWantedRecord) {
  add(batch(0, {"a", "b", "c"}));
  EXPECT_THAT(read({}, 2), ElementsAre("a", "b"));
  EXPECT_EQ(position, 2);
}

TEST_F(FetchedRecordsTest, SkipAbortedTransactionsAndTheirMarkers) {
  add(batch(0, {"aborted"}, 7));
  add(batch(1, {"other producer"}, 8));
  add(batch(2, {"marker"}, 7, true));
  add(batch(3, {"next transaction"}, 7));
  add(batch(4, {"marker"}, 7, true));
  EXPECT_THAT(read({{.producer_id = 7, .first_offset = 0}}), ElementsAre("other producer", "next transaction"));
  EXPECT_EQ(position, 5);
}

TEST_F(FetchedRecordsTest, IgnoreATruncatedBatch) {
  add(batch(0, {"a"}));
  add(batch(1, {"b"}));
  bytes.pop_back();
  EXPECT_THAT(read(), ElementsAre("a"));
  EXPECT_EQ(position, 1);
}

TEST_F(FetchedRecordsTest, FailIfTheCrcIsWrong) {
  add(batch(0, {"a"}));
  bytes.back() ^= std::byte{1};
  EXPECT_FALSE(records.read(bytes, {}, position, [](const wire::RecordView&) { return true; }));
}

}  // namespace
}  // namespace muir::server
