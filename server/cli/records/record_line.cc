#include "server/cli/records/record_line.h"

namespace muir::server {

wire::NewRecord RecordLine::read(std::string_view line) const {
  const auto bytes = [&](std::string_view text) {
    return text.empty() && empty_is_null ? wire::NullableBytes() : wire::NullableBytes(as_bytes(text));
  };
  wire::NewRecord record;
  if (const auto at = key_delimiter ? line.find(*key_delimiter) : std::string_view::npos;
      at != std::string_view::npos) {
    record.key = bytes(line.substr(0, at));
    line.remove_prefix(at + key_delimiter->size());
  }
  if (key && !record.key) record.key = as_bytes(*key);
  record.value = bytes(line);
  return record;
}

ClientResult<wire::RecordHeader> read_header(std::string_view text) {
  const auto equals = text.find('=');
  if (text.empty() || equals == 0) return client_error("invalid header \"" + std::string(text) + "\": use NAME=VALUE");
  wire::RecordHeader header{text.substr(0, equals), {}};
  if (equals != std::string_view::npos) header.value = as_bytes(text.substr(equals + 1));
  return header;
}

}  // namespace muir::server
