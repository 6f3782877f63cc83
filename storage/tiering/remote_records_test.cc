#include "storage/tiering/remote_records.h"

#include "storage/tiering/segments_testing.h"

namespace muir::storage::testing {
namespace {

TEST(RemoteRecords, GoToThePartitionThatKafkaChose) {
  EXPECT_EQ(metadata_partition_of(Uuid::parse("Q-Hjm5U3Tx2pu59rNY28iQ").value(), PartitionId{1}, 7), PartitionId{4});
}

TEST(RemoteRecords, LoseOnlyTheirEmptyEpochs) {
  RemoteRecord record{{"t", Uuid::random(), PartitionId{3}}, segment_of(10, 20, {{1, 10}, {2, 15}, {4, 15}})};
  record.segment.is_txn_index_empty = true;
  const auto decoded = decode_remote_record(encode_remote_record(record));
  record.segment.epochs = epochs_of({{1, 10}, {4, 15}});
  EXPECT_TRUE(decoded == record);
}

TEST(RemoteRecords, AreRejectedIfCutOrWithoutOffsets) {
  const RemotePartition partition{"t", Uuid::random(), PartitionId{0}};
  const OwnedBytes value = encode_remote_record({partition, segment_of(0, 5)});
  for (std::size_t size = 0; size < value.size(); ++size) EXPECT_FALSE(decode_remote_record({value.data(), size}));
  EXPECT_FALSE(decode_remote_record(encode_remote_record({partition, segment_of(5, 5)})));
}

}  // namespace
}  // namespace muir::storage::testing
