// The files beside a segment: its three indexes, and snapshots of the producer state.

#include <algorithm>
#include <vector>

#include "server/cli/dump/dumped_batch.h"
#include "server/cli/dump/log_dump.h"
#include "wire/base/clock.h"
#include "wire/codec/typed_record.h"
#include "wire/record/crc32c.h"
#include "wire/schema/aborted_txn.h"
#include "wire/schema/producer_snapshot.h"

namespace muir::server {
namespace {

constexpr std::int64_t kOffsetEntryBytes = 8;
constexpr std::int64_t kTimeEntryBytes = 12;
constexpr std::size_t kAbortedTxnBytes = 34;
constexpr std::size_t kSnapshotChecksumEnd = 6;  // The version and the CRC precede what the CRC covers.

DumpResult<OwnedBytes> read_whole(const std::string& path) {
  auto file = DumpedFile::open(path);
  if (!file) return file.error();
  if (file->size() > std::numeric_limits<std::int32_t>::max()) return dump_error("{} is larger than 2 GiB", path);
  const auto bytes = file->read(0, file->size());
  if (!bytes) return bytes.error();
  return OwnedBytes(bytes->begin(), bytes->end());
}

struct IndexEntry {
  std::int64_t offset = 0;
  std::int64_t value = 0;  // A position or a timestamp.
};

// The entries of an offset index or a time index.
struct Index {
  std::vector<IndexEntry> entries;  // Without the zeros with which the index of an active segment may end.
  bool is_sane = true;              // By the check with which Kafka decides to rebuild an index.
};

DumpResult<Index> read_index(const FileDump& dump, std::string_view suffix) {
  const auto base = dump.base_offset();
  if (!base) return base.error();
  const auto bytes = read_whole(std::filesystem::path(dump.path).replace_extension(suffix));
  if (!bytes) return bytes.error();
  if (*base > std::numeric_limits<std::int64_t>::max() - std::numeric_limits<std::int32_t>::max())
    return dump_error("the base offset {} is too large", *base);
  const bool has_times = suffix == ".timeindex";
  const std::int64_t entry_bytes = has_times ? kTimeEntryBytes : kOffsetEntryBytes;
  Index index;
  IndexEntry last{*base, 0};
  bool has_ended = false;
  for (wire::Reader reader(*bytes); reader.remaining() >= static_cast<std::size_t>(entry_bytes);) {
    if (has_times) last.value = reader.read_int64();
    last.offset = *base + reader.read_int32();
    if (!has_times) last.value = reader.read_int32();
    has_ended = has_ended || (last.offset == *base && !index.entries.empty());
    if (!has_ended) index.entries.push_back(last);
  }
  const bool ends_earlier = has_times && !index.entries.empty() && last.value < index.entries.front().value;
  index.is_sane = std::ssize(*bytes) % entry_bytes == 0 && last.offset >= *base && !ends_earlier;
  return index;
}

DumpResult<> check_sanity(const FileDump& dump, const Index& index) {
  if (!index.is_sane) return dump_error("the index is corrupt: its last entry is incomplete or precedes its first");
  print_dump_line(dump.path.string() + " passed sanity check.");
  return {};
}

DumpResult<DumpedFile> open_segment(const FileDump& dump) {
  return DumpedFile::open(std::filesystem::path(dump.path).replace_extension(".log"));
}

// Appends `lines` under a heading, if there are any.
void report(std::string& findings, const std::string& heading, const std::string& lines) {
  if (!lines.empty()) findings += heading + "\n" + lines;
}

// Returns the first batch that ends at `offset` or later.  It is valid until the next read of `segment`.
DumpResult<std::optional<DumpedBatch>> find_batch(DumpedFile& segment, const Index& positions, std::int64_t offset) {
  const auto after = std::ranges::upper_bound(positions.entries, offset, {}, &IndexEntry::offset);
  for (std::int64_t position = after == positions.entries.begin() ? 0 : std::prev(after)->value;;) {
    const auto bytes = segment.read_batch(position, segment.size());
    if (!bytes) return bytes.error();
    if (bytes->empty()) return std::optional<DumpedBatch>();
    const auto batch = DumpedBatch::parse(*bytes);
    if (!batch) return batch.error();
    if (batch->last_offset() >= offset) return std::optional(*batch);
    position += std::ssize(*bytes);
  }
}

DumpResult<std::int64_t> latest_record_time(const DumpedBatch& batch) {
  if (batch.is_encrypted()) return batch.max_timestamp();
  std::int64_t latest = kNoTimestamp;
  const auto read = batch.for_each_record([&](const wire::RecordView& record, const std::string&) {
    latest = std::max(latest, record.timestamp);
    return DumpResult<>();
  });
  if (!read) return read.error();
  return latest;
}

DumpResult<> verify_time_index(const FileDump& dump, DumpedFile& segment, const Index& positions, const Index& times) {
  std::string mismatches, out_of_order, not_found;
  std::int64_t previous = kNoTimestamp;
  for (const auto& [offset, timestamp] : times.entries) {
    const auto batch = find_batch(segment, positions, offset);
    if (!batch) return batch.error();
    if (const std::int64_t found = *batch ? (*batch)->last_offset() : -1; !*batch || found != offset) {
      not_found += fmt::format("Indexed offset: {}, found log offset: {}\n", offset, found);
    } else {
      const auto latest = latest_record_time(**batch);
      if (!latest) return latest.error();
      if (*latest != timestamp)
        mismatches += fmt::format("  Index timestamp: {}, log timestamp: {}\n", timestamp, *latest);
      if (previous >= timestamp)
        out_of_order += fmt::format("  Index timestamp: {}, Previously indexed timestamp: {}\n", timestamp, previous);
    }
    if (!dump.options.verify_index_only) print_dump_line(fmt::format("timestamp: {} offset: {}", timestamp, offset));
    previous = timestamp;
  }
  const std::string path = std::filesystem::absolute(dump.path);
  report(dump.findings.timestamp_mismatches, "Found timestamp mismatch in :" + path, mismatches);
  report(dump.findings.timestamps_out_of_order, "Found out of order timestamp in :" + path, out_of_order);
  report(dump.findings.offsets_not_found, "The following indexed offsets are not found in :" + path, not_found);
  return {};
}

std::string describe_producer(const wire::ProducerSnapshot::ProducerEntry& producer) {
  const std::int64_t open_since = producer.current_txn_first_offset;
  std::string line =
      fmt::format("producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: {} lastTimestamp: {}",
                  producer.producer_id, producer.epoch, producer.coordinator_epoch,
                  java_optional(open_since == -1 ? std::nullopt : std::optional(open_since)), producer.timestamp);
  if (producer.last_offset < 0) return line;
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  const std::int64_t first = std::int64_t{producer.last_sequence} - producer.offset_delta;
  return fmt::format("{} firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}", line,
                     first < 0 ? first + kSequences : first, producer.last_sequence, producer.last_offset,
                     producer.offset_delta, producer.timestamp);
}

}  // namespace

DumpResult<> dump_offset_index(const FileDump& dump) {
  auto segment = open_segment(dump);
  if (!segment) return segment.error();
  const auto index = read_index(dump, ".index");
  if (!index) return index.error();
  if (index->entries.empty()) {
    print_dump_line(dump.path.string() + " is empty.");
    return {};
  }
  if (dump.options.index_sanity_check) return check_sanity(dump, *index);
  std::vector<std::string> mismatches;
  for (const auto& [offset, position] : index->entries) {
    const auto bytes = segment->read_batch(position, position + dump.options.max_message_size);
    if (!bytes) return bytes.error();
    if (bytes->empty())
      return dump_error("the segment has no whole batch of at most --max-message-size at position {}", position);
    const auto batch = DumpedBatch::parse(*bytes);
    if (!batch) return batch.error();
    if (batch->last_offset() != offset)
      mismatches.push_back(fmt::format("  Index offset: {}, log offset: {}\n", offset, batch->last_offset()));
    if (!dump.options.verify_index_only) print_dump_line(fmt::format("offset: {} position: {}", offset, position));
  }
  report(dump.findings.index_mismatches, "Mismatches in :" + std::filesystem::absolute(dump.path).string(),
         fmt::format("{}", fmt::join(mismatches.rbegin(), mismatches.rend(), "")));
  return {};
}

DumpResult<> dump_time_index(const FileDump& dump) {
  auto segment = open_segment(dump);
  if (!segment) return segment.error();
  const auto positions = read_index(dump, ".index");
  if (!positions) return positions.error();
  const auto times = read_index(dump, ".timeindex");
  if (!times) return times.error();
  if (dump.options.index_sanity_check) return check_sanity(dump, *times);
  return verify_time_index(dump, *segment, *positions, *times);
}

DumpResult<> dump_transaction_index(const FileDump& dump) {
  const auto bytes = read_whole(dump.path);
  if (!bytes) return bytes.error();
  wire::AbortedTxn aborted;
  for (wire::Reader reader(*bytes); reader.remaining() >= kAbortedTxnBytes;) {
    const auto version = wire::decode_versioned(reader, aborted);
    if (!version) return dump_error("an entry is malformed: {}", version.error().message());
    print_dump_line(fmt::format("version: {} producerId: {} firstOffset: {} lastOffset: {} lastStableOffset: {}",
                                *version, aborted.producer_id, aborted.first_offset, aborted.last_offset,
                                aborted.last_stable_offset));
  }
  return {};
}

// A corrupt snapshot does not change the exit code of Kafka's tool.
DumpResult<> dump_producer_snapshot(const FileDump& dump) {
  const auto bytes = read_whole(dump.path);
  if (!bytes) return bytes.error();
  wire::Reader reader(*bytes);
  wire::ProducerSnapshot snapshot;
  if (const auto version = wire::decode_versioned(reader, snapshot); !version) {
    fmt::print(stderr, "Snapshot failed schema validation: {}\n", version.error().message());
  } else if (const auto crc = wire::crc32c(ByteView(*bytes).subspan(kSnapshotChecksumEnd)); crc != snapshot.crc) {
    fmt::print(stderr, "Snapshot is corrupt (CRC is no longer valid). Stored crc: {}. Computed crc: {}\n", snapshot.crc,
               crc);
  } else {
    for (const auto& producer : snapshot.producer_entries) print_dump_line(describe_producer(producer));
  }
  return {};
}

}  // namespace muir::server
