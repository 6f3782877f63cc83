#include "storage/log/files/offset_checkpoint.h"

#include "storage/log/files/checkpoint_file.h"
#include "wire/base/java_integer.h"

namespace muir::storage {

Result<OffsetCheckpoint> parse_offset_checkpoint(std::string_view text) {
  const auto lines = parse_checkpoint(text);
  if (!lines) return lines.error();
  OffsetCheckpoint checkpoint;
  for (const std::string_view line : *lines) {
    const auto fields = split_fields(line);
    if (fields.size() != 3) return Errc::malformed_file;
    const auto partition = parse_java_integer<std::int32_t>(fields[1]);
    const auto offset = parse_java_integer<std::int64_t>(fields[2]);
    if (!partition || !offset) return Errc::malformed_file;
    checkpoint[{std::string(fields[0]), PartitionId{*partition}}] = Offset{*offset};
  }
  return checkpoint;
}

std::string format_offset_checkpoint(const OffsetCheckpoint& checkpoint) {
  std::string text = offset_checkpoint_header(checkpoint.size());
  for (const auto& [name, offset] : checkpoint) add_offset_checkpoint_line(text, name, offset);
  return text;
}

std::string offset_checkpoint_header(std::size_t count) { return "0\n" + std::to_string(count) + "\n"; }

void add_offset_checkpoint_line(std::string& text, const PartitionName& name, Offset offset) {
  text.append(name.topic).append(" ").append(std::to_string(name.partition.value));
  text.append(" ").append(std::to_string(offset.value)).append("\n");
}

Task<Result<OffsetCheckpoint>> read_offset_checkpoint(Disk& disk, std::string log_dir, std::string_view name) {
  const std::string path = log_dir + "/" + std::string(name);
  const auto text = co_await read_text(disk, path);
  if (!text) co_return text.error();
  co_return parse_offset_checkpoint(*text);
}

Task<Result<void>> write_offset_checkpoint(Disk& disk, std::string log_dir, std::string_view name,
                                           OffsetCheckpoint checkpoint) {
  const std::string path = log_dir + "/" + std::string(name);
  std::string text;
  // A broker may host many thousands of partitions.
  const auto format = [&text, &checkpoint] {
    text = format_offset_checkpoint(checkpoint);
    checkpoint.clear();
  };
  const auto formatted = co_await disk.aside(format);
  if (!formatted) co_return formatted.error();
  const auto written = co_await write_text(disk, path, text);
  co_return written;
}

}  // namespace muir::storage
