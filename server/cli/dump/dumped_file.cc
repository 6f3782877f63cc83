#include "server/cli/dump/dumped_file.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <unistd.h>

#include "wire/record/batch.h"

namespace muir::server {
namespace {

// `text` is valid UTF-8, in which the controls U+0080 to U+009F are C2 80 to C2 9F.
std::string with_visible_controls(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const auto next = static_cast<unsigned char>(i + 1 < text.size() ? text[i + 1] : 0);
    if (byte < ' ' || byte == 0x7f) {
      out += fmt::format("\\x{:02x}", byte);
    } else if (byte == 0xc2 && next >= 0x80 && next <= 0x9f) {
      out += fmt::format("\\u{:04x}", next);
      ++i;
    } else {
      out += text[i];
    }
  }
  return out;
}

}  // namespace

DumpResult<DumpedFile> DumpedFile::open(const std::string& path) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error) return dump_error("cannot read {}: {}", path, error.message());
  DumpedFile file;
  file.size_ = static_cast<std::int64_t>(size);
  file.stream_.open(path, std::ios::binary);
  if (!file.stream_) return dump_error("cannot read {}: {}", path, last_system_error().message());
  return file;
}

DumpResult<ByteView> DumpedFile::read(std::int64_t position, std::int64_t count) {
  buffer_.resize(static_cast<std::size_t>(count));
  stream_.seekg(position).read(reinterpret_cast<char*>(buffer_.data()), count);
  if (!stream_) return dump_error("cannot read {} bytes at position {}", count, position);
  return ByteView(buffer_);
}

DumpResult<ByteView> DumpedFile::read_batch(std::int64_t position, std::int64_t end) {
  constexpr auto kFrameBytes = static_cast<std::int64_t>(wire::kBatchFrameBytes);
  const std::int64_t available = std::min(end, size_) - position;
  if (position < 0 || available <= kFrameBytes) return ByteView();
  const auto head = read(position, kFrameBytes);
  if (!head) return head.error();
  // A torn batch ends the dump even if its magic byte is wrong, as in Kafka.
  const auto length = load_big_endian<std::int32_t>(head->data() + sizeof(std::int64_t));
  const std::int64_t size = static_cast<std::int64_t>(wire::kLogOverhead) + length;
  if (length >= wire::kLegacyRecordBytesMin && size > available) return ByteView();
  const auto frame = wire::BatchFrame::read(*head);
  if (!frame) return dump_error("the batch at position {} is corrupt: {}", position, frame.error().message());
  return read(position, size);
}

void print_dump_line(std::string_view line) {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) != 0;
  const std::string text = (is_terminal ? with_visible_controls(line) : std::string(line)) + '\n';
  std::fwrite(text.data(), 1, text.size(), stdout);  // The command checks the stream at its end.
}

}  // namespace muir::server
