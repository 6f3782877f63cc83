// The files that consist of batches: segments, and snapshots of the metadata log.

#include "server/cli/dump/dumped_batch.h"
#include "server/cli/dump/log_dump.h"
#include "storage/log/files/file_names.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// Prints the batches of one file, and their records if the options say so.
class BatchPrinter {
 public:
  explicit BatchPrinter(const FileDump& dump) : dump_(dump), options_(dump.options) {}

  DumpResult<> print_all() {
    auto file = DumpedFile::open(dump_.path);
    if (!file) return file.error();
    const bool is_limited = options_.max_bytes != std::numeric_limits<std::int32_t>::max();
    const std::int64_t end = is_limited ? options_.max_bytes : file->size();
    std::int64_t position = 0;
    for (;;) {
      const auto bytes = file->read_batch(position, end);
      if (!bytes) return bytes.error();
      if (bytes->empty()) break;
      if (auto printed = print_batch(*bytes, position); !printed) return printed;
      position += std::ssize(*bytes);
    }
    if (position < end && !is_limited)
      print_dump_line(
          fmt::format("Found {} invalid bytes at the end of {}", end - position, dump_.path.filename().string()));
    return {};
  }

 private:
  DumpResult<> print_batch(ByteView bytes, std::int64_t position) {
    const auto batch = DumpedBatch::parse(bytes);
    if (!batch) return batch.error();
    print_dump_line(batch->describe(position));
    if (!options_.deep_iteration) return {};
    if (batch->is_encrypted()) {
      previous_offset_ = batch->last_offset();
      return {};
    }
    return batch->for_each_record([&](const wire::RecordView& record, std::string line) {
      note_offset(record.offset.value);
      if (batch->is_control()) return print_control_record(record, line);
      return print_record(record, std::move(line));
    });
  }

  void note_offset(std::int64_t offset) {
    const std::int64_t previous = std::exchange(previous_offset_, offset);
    if (offset > previous && offset - 1 == previous) return;
    std::string& gaps = dump_.findings.offset_gaps;
    if (!std::exchange(has_gaps_, true))
      gaps += fmt::format("Non-consecutive offsets in {}\n", std::filesystem::absolute(dump_.path).string());
    gaps += fmt::format("  {} is followed by {}\n", previous, offset);
  }

  DumpResult<> print_control_record(const wire::RecordView& record, const std::string& line) const {
    if (options_.skip_record_metadata) {
      print_dump_line("");
      return {};
    }
    const auto text = describe_control_record(record);
    if (!text) return text.error();
    print_dump_line(line + " " + *text);
    return {};
  }

  DumpResult<> print_record(const wire::RecordView& record, std::string line) const {
    if (options_.skip_record_metadata) line.clear();
    if (options_.print_data_log) {
      const auto decoded = decode_record(options_.decoders, record);
      if (!decoded) return decoded.error();
      if (line.empty() && (decoded->key || decoded->payload)) line = "|";
      if (decoded->key) line += " key: " + *decoded->key;
      if (decoded->payload) line += " payload: " + *decoded->payload;
    }
    print_dump_line(line);
    return {};
  }

  const FileDump& dump_;
  const DumpOptions& options_;
  std::int64_t previous_offset_ = -1;  // Kafka's tool starts here in every segment.
  bool has_gaps_ = false;
};

}  // namespace

DumpResult<std::int64_t> FileDump::base_offset() const {
  const auto offset = storage::offset_of_file(path.filename().string());
  if (!offset) return dump_error("the name of the file must begin with its base offset, as 00000000000000000000.log");
  return offset->value;
}

DumpResult<> dump_segment(const FileDump& dump) {
  const auto base_offset = dump.base_offset();
  if (!base_offset) return base_offset.error();
  print_dump_line(fmt::format("Log starting offset: {}", *base_offset));
  return BatchPrinter(dump).print_all();
}

DumpResult<> dump_metadata_snapshot(const FileDump& dump) {
  const std::string name = dump.path.stem();
  const auto hyphen = name.find('-');
  const auto offset = parse_number<std::int64_t>(name.substr(0, hyphen));
  const auto epoch = hyphen == std::string::npos ? std::nullopt : parse_number<std::int64_t>(name.substr(hyphen + 1));
  if (name == "bootstrap")
    print_dump_line("KRaft bootstrap snapshot");
  else if (offset && epoch)
    print_dump_line(fmt::format("Snapshot end offset: {}, epoch: {}", *offset, *epoch));
  else
    return dump_error("the name of a snapshot must be OFFSET-EPOCH.checkpoint or bootstrap.checkpoint");
  return BatchPrinter(dump).print_all();
}

}  // namespace muir::server
