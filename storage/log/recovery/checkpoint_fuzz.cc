// Every small file of a log directory that is read back; what is understood survives being written again.
#include <cstddef>
#include <cstdint>

#include "storage/disk/faulty_disk_testing.h"
#include "storage/log/files/clean_shutdown_file.h"
#include "storage/log/files/leader_epochs.h"
#include "storage/log/files/log_mark.h"
#include "storage/log/files/meta_properties.h"
#include "storage/log/files/offset_checkpoint.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/producers/producer_snapshots.h"
#include "storage/log/recovery/kept_logs.h"
#include "storage/log/segment/segment_inventory.h"
#include "storage/log/state/resume_points.h"

using namespace muir;
using namespace muir::storage;

namespace {

void load_mark(std::string_view numbers) {
  const ManualClock clock;
  FaultyDisk disk(0, clock);
  const std::string directory = "/d/t-0";
  const std::string name = ".muir-mark." + std::string(numbers) + ".deleted";
  LogMark mark(disk, directory);
  mark.load({name});
  CHECK(mark.exists() ? mark.name() == name : mark.skips_end() == kSkipsAnywhere);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView bytes = std::as_bytes(std::span(data, size));
  const std::string_view text = as_text(bytes);
  if (const auto checkpoint = parse_offset_checkpoint(text)) {
    CHECK(*parse_offset_checkpoint(format_offset_checkpoint(*checkpoint)) == *checkpoint);
  }
  if (const auto epochs = LeaderEpochs::parse(text)) {
    CHECK(LeaderEpochs::parse(epochs->format())->entries() == epochs->entries());
  }
  if (const auto topic_id = parse_partition_metadata(text)) {
    CHECK(*parse_partition_metadata(format_partition_metadata(*topic_id)) == *topic_id);
  }
  if (const auto properties = parse_meta_properties(text)) (void)format_meta_properties(*properties);
  (void)SegmentInventory::parse(text);
  (void)parse_kept_mark(text);
  load_mark(text);
  (void)parse_clean_shutdown(text);
  (void)decode_producer_snapshot(bytes);
  (void)ResumePoint::parse(bytes);
  return 0;
}
