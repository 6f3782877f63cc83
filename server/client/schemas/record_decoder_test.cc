#include "server/client/schemas/record_decoder.h"

#include <gmock/gmock.h>

namespace muir::server {
namespace {

TEST(RecordDecoder, ReadsRemoteLogMetadata) {
  const std::string value = std::string("\1\2\0\2t", 5) + std::string(35, '\0');
  const wire::RecordView record{.value = as_bytes(value)};
  EXPECT_THAT(
      RecordDecoder("__remote_log_metadata", nullptr).value(record).json,
      ::testing::StartsWith(
          R"({"type":"RemotePartitionDeleteMetadataRecord","version":0,"data":{"topicIdPartition":{"name":"t")"));
  EXPECT_FALSE(RecordDecoder("other", nullptr).value(record).is_decoded());
}

TEST(RecordDecoder, TheTopicDecidesWhatATypeMeans) {
  const std::string key(24, '\0');
  EXPECT_THAT(RecordDecoder("__share_group_state", nullptr).key({.key = as_bytes(key)}).json,
              ::testing::HasSubstr("ShareSnapshotKey"));
  EXPECT_EQ(RecordDecoder("__consumer_offsets", nullptr).key({.key = as_bytes("\1\1")}).error,
            "__consumer_offsets has no record type 257");
}

}  // namespace
}  // namespace muir::server
