#include "server/broker/share/dead_letter_batch.h"

#include <gtest/gtest.h>

#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

// Returns a compressed batch with the value "vN" and the key "k" at each offset N, and `padding` more bytes in the
// value.
OwnedBytes originals(std::initializer_list<int> offsets, std::size_t padding = 0) {
  wire::BatchBuilder builder({.base_offset = Offset{*offsets.begin()}, .compression = {wire::CompressionType::zstd}});
  for (const int offset : offsets) {
    const std::string value = "v" + std::to_string(offset) + std::string(padding, '.');
    EXPECT_TRUE(builder.append_at(Offset{offset}, {1, as_bytes("k"), as_bytes(value)}));
  }
  return builder.build().value();
}

DeadLetterBatch make(std::int64_t first, std::int64_t end, ByteView source, std::size_t bytes_max = 1 << 20) {
  const DeadLetters letters[] = {{{Offset{first}, Offset{end}}, 2, first % 2 == 0}};
  return make_dead_letter_batch({"g", "orders", PartitionId{3}}, letters, source, bytes_max, 1000);
}

std::vector<std::string> texts(const DeadLetterBatch& made, bool with_headers = false) {
  const wire::BatchView batch = wire::BatchView::parse(made.bytes).value();
  wire::RecordReader reader(batch, batch.records());
  std::vector<std::string> all;
  for (wire::RecordView record; reader.has_next() && reader.next(record);) {
    std::string& text = all.emplace_back(record.value ? as_text(*record.value) : "null");
    EXPECT_EQ(record.key.has_value(), record.value.has_value());
    for (const wire::RecordHeader& header : record.headers)
      if (with_headers) text.append(" ").append(header.key).append("=").append(as_text(*header.value));
  }
  return all;
}

using Texts = std::vector<std::string>;

TEST(DeadLetterBatch, HeadersSayWhereARecordComesFromAndWhy) {
  EXPECT_EQ(texts(make(4, 5, {}), true),
            Texts{"null __dlq.errors.topic=orders __dlq.errors.partition=3 __dlq.errors.offset=4 __dlq.errors.group=g "
                  "__dlq.errors.delivery.count=2 __dlq.errors.message=Offset rejected by client."});
  EXPECT_TRUE(texts(make(5, 6, {}), true).at(0).ends_with("=Offset delivery count exceeded the threshold."));
}

TEST(DeadLetterBatch, CopiesTheRecordsThatExistAndEndsWithTheOriginals) {
  OwnedBytes source = originals({3, 4, 6});
  const OwnedBytes second = originals({7});
  source.insert(source.end(), second.begin(), second.end());
  const DeadLetterBatch batch = make(4, 20, source);
  EXPECT_EQ(texts(batch), (Texts{"v4", "null", "v6", "v7"}));
  EXPECT_EQ(batch.end, Offset{8});
}

TEST(DeadLetterBatch, StaysWithinItsSizeAndOmitsTheCopyOfALargerRecord) {
  const OwnedBytes source = originals({0, 1, 2}, 1000);
  const DeadLetterBatch two = make(0, 3, source, 3000);
  EXPECT_TRUE(two.end == Offset{2} && two.bytes.size() <= 3000);
  const DeadLetterBatch one = make(0, 3, source, 1000);
  EXPECT_EQ(texts(one), Texts{"null"});
  EXPECT_EQ(one.end, Offset{1});
}

TEST(DeadLetterBatch, HasOnlyHeadersIfTheOriginalsAreDamaged) {
  OwnedBytes source = originals({0, 1});
  source[wire::kBatchHeaderBytes] = std::byte{0};
  EXPECT_EQ(texts(make(0, 2, source)), (Texts{"null", "null"}));
}

}  // namespace
}  // namespace muir::server
