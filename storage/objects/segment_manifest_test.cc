#include "storage/objects/segment_manifest.h"

#include <gtest/gtest.h>

#include "storage/objects/object_names.h"

namespace muir::storage {
namespace {

constexpr std::string_view kSampleManifest = R"({"version":"1","chunkIndex":{"type":"fixed","originalChunkSize":100,
  "originalFileSize":250,"transformedChunkSize":128,"finalTransformedChunkSize":78},"segmentIndexes":{
  "offset":{"position":0,"size":36},"timestamp":{"position":36,"size":40},"producerSnapshot":{"position":76,"size":0},
  "leaderEpoch":{"position":76,"size":36},"transaction":null},"compression":false,
  "encryption":{"dataKey":"k1:AAEC","aad":"AwQ="}})";

TEST(SegmentManifest, KnowsTheSizesOfItsObjects) {
  const auto manifest = SegmentManifest::parse(kSampleManifest);
  EXPECT_EQ(manifest->log_object_bytes(), 334U);
  EXPECT_EQ(manifest->indexes_object_bytes(), 112U);
  EXPECT_EQ(manifest->encryption->key_pair_id, "k1");
}

TEST(SegmentManifest, KeepsChunkSizesOfEachWidthAndTheRecord) {
  for (const std::uint32_t extra : {0, 255, 256, 1 << 16, 1 << 24}) {
    SegmentManifest manifest{.chunks = {32 << 20, 65 << 20, 0, 0, {10, 20 + extra, 23 + extra}}, .is_compressed = true};
    manifest.record = {{"a", Uuid::random(), PartitionId{2}},
                       {.id = Uuid::random(),
                        .last_offset = Offset{9},
                        .size_bytes = 65 << 20,
                        .epochs = {{Epoch{9}, Offset{0}}, {Epoch{10}, Offset{4}}},
                        .is_txn_index_empty = true}};
    EXPECT_TRUE(*SegmentManifest::parse(manifest.format()) == manifest) << manifest.format();
  }
}

TEST(SegmentManifest, NamesTheInvalidMember) {
  const std::array<std::string_view, 3> cases[] = {{R"("1")", R"("2")", "version"},
                                                   {":100", ":0", "originalChunkSize"},
                                                   {":128", ":2000000000", "chunkIndex"},
                                                   {":40", ":2000000000", "size"},
                                                   {"k1:", "", "dataKey"},
                                                   {"transaction", "x", "transaction"}};
  for (const auto& [from, to, member] : cases) {
    std::string text(kSampleManifest);
    text.replace(text.find(from), from.size(), to);
    EXPECT_EQ(SegmentManifest::parse(text).error().message,
              "the manifest's member " + std::string(member) + " is missing or invalid");
  }
}

TEST(ObjectName, ParsesOnlyTheNamesOfSegments) {
  const RemotePartition partition{"a-b", Uuid::random(), PartitionId{12}};
  const std::string path = object_path(partition, Offset{42}, Uuid::random());
  EXPECT_EQ(ObjectName::parse(path + ".indexes")->partition, partition);
  EXPECT_EQ(ObjectName::parse(path + ".log")->start_offset, Offset{42});
  for (const std::string& name : {path, path + ".log.part", "other/" + path + ".log", std::string(".log")}) {
    EXPECT_FALSE(ObjectName::parse(name)) << name;
  }
}

TEST(CustomMetadata, IsASectionOfTaggedFields) {
  using namespace std::string_view_literals;
  const CustomMetadata custom{3, "p", "k", true};
  EXPECT_EQ(as_text(*custom.encode()), "\4\0\1\6\1\2\2p\2\2\2k\x90\x4e\1\1"sv);
  EXPECT_EQ(CustomMetadata::decode(custom.encode()), custom);
  EXPECT_FALSE(CustomMetadata{}.encode());
  EXPECT_FALSE(CustomMetadata::decode(OwnedBytes{std::byte{1}}));
}

}  // namespace
}  // namespace muir::storage
