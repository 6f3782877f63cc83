// fuzz runs: 4000
#include "storage/objects/object_names.h"
#include "storage/objects/objects_testing.h"
#include "storage/objects/segment_manifest.h"

using namespace muir;
using namespace muir::storage;

// Parses the input, and also uses it as a list of changes to the indexes and objects of a valid segment.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView bytes = std::as_bytes(std::span(data, size));
  (void)SegmentManifest::parse(as_text(bytes));
  if (const auto custom = CustomMetadata::decode(OwnedBytes(bytes.begin(), bytes.end()))) {
    CHECK(CustomMetadata::decode(custom->encode()) == custom);
  }
  if (size < 2) return 0;
  const auto change = [bytes](OwnedBytes& target) {
    for (std::size_t at = 2; at + 3 <= bytes.size(); at += 3) {
      target[load_big_endian<std::uint16_t>(&bytes[at]) % target.size()] = bytes[at + 2];
    }
  };
  const int target = data[0] % 6;
  SampleSegment segment(6);
  if (target < 2) change(target == 0 ? segment.offset_index : segment.time_index);
  const auto objects = std::make_shared<MemoryObjects>();
  const auto store = *open_segment_store(objects, {.chunk_bytes = 300, .compresses = data[0] > 127});
  CHECK(segment.upload_to(*store, {.transaction_index = SampleSegment::slice_of(bytes)}));
  const ByteView valid_name = as_bytes(objects->objects.begin()->first);
  OwnedBytes name(valid_name.begin(), valid_name.end());
  change(name);
  (void)ObjectName::parse(as_text(name));
  if (target >= 2) change(std::next(objects->objects.begin(), std::min(target - 2, 2))->second);

  const int from = data[1] % 12;
  const auto batches = store->read(segment.address, segment.range(from, 2 * segment.batch_bytes), true);
  // No change of an index may change the records.
  if (target <= 2) CHECK(as_text(MemoryFile::bytes_of(batches->records)) == segment.batches(from / 2, 2));
  (void)store->find(segment.address, segment.range(0), 1000 + from, {});
  (void)store->aborted(segment.address);
  (void)store->end_state(segment.address);
  return 0;
}
